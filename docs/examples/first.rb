# Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
#
#   thrift --gen rb -out . ashlar.thrift
#   ruby -I. first.rb HOST PORT KEY VALUE
require 'openssl'
require 'thrift'
require 'ashlar'

host, port, key, value = ARGV

context = OpenSSL::SSL::SSLContext.new
context.verify_mode = OpenSSL::SSL::VERIFY_PEER # without this, any node would be trusted
context.cert_store = OpenSSL::X509::Store.new.add_file('client-app/authority.crt')
context.cert_store.flags = OpenSSL::X509::V_FLAG_PARTIAL_CHAIN # needed if authority.crt contains only an intermediate CA
context.cert = OpenSSL::X509::Certificate.new(File.read('client-app/client.crt'))
context.key = OpenSSL::PKey.read(File.read('client-app/client.key'))
# The socket's own timeout corrupts responses. Leave it nil, and wrap `open` and each call in Timeout.timeout(6) { }.
transport = Thrift::FramedTransport.new(Thrift::SSLSocket.new(host, port, nil, context))
transport.open

store = AshlarThrift::Ashlar::Client.new(Thrift::BinaryProtocol.new(transport))
begin
  store.replace(AshlarThrift::PutRequest.new(table: 'default', key: key, value: value))
  found = store.get(AshlarThrift::GetRequest.new(table: 'default', key: key))
  puts found.value unless found.value.nil?
rescue AshlarThrift::StoreError => failure
  puts "rejected: #{failure.error_code} #{failure.detail}"
end
transport.close
