# Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
#
#   thrift --gen perl -out . ashlar.thrift
#   perl -I. first.pl HOST PORT KEY VALUE
use strict;
use warnings;
use Thrift::BinaryProtocol;
use Thrift::FramedTransport;
use Thrift::SSLSocket;
use AshlarThrift::Ashlar;

my ($host, $port, $key, $value) = @ARGV;

# Without `ca`, any node would be trusted. $IO::Socket::SSL::SSL_ERROR says why a node's certificate was rejected.
IO::Socket::SSL::set_client_defaults(SSL_verifycn_scheme => 'http');
my $socket = Thrift::SSLSocket->new({
    host => $host, port => $port, sendTimeout => 6000, recvTimeout => 6000,
    ca => 'client-app/authority.crt',
    cert => 'client-app/client.crt',
    key => 'client-app/client.key',
});
my $transport = Thrift::FramedTransport->new($socket);
$transport->open();

my $store = AshlarThrift::AshlarClient->new(Thrift::BinaryProtocol->new($transport));
eval {
    $store->replace(AshlarThrift::PutRequest->new({table => 'default', key => $key, value => $value}));
    my $found = $store->get(AshlarThrift::GetRequest->new({table => 'default', key => $key}));
    print $found->{value}, "\n" if defined $found->{value};
    1;
} or do {
    my $failure = $@;
    die $failure unless ref $failure && $failure->isa('AshlarThrift::StoreError');
    print "rejected: $failure->{error_code} $failure->{detail}\n";
};
$transport->close();
