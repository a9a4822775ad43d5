# The C++ client library. ashlar/client.h is its public header; the command `ashlar` also uses the headers in client/.
cpp_client_needs = [thrift_client.as_system(), host_certificates, threads]
cpp_client_library = static_library('ashlar-client-objects',
  'client/batches.cc', 'client/call.cc', 'client/channel.cc', 'client/crdt_operation.cc', 'client/endpoint.cc', 'client/retries.cc',
  'client/socket.cc', 'client/store.cc', 'client/table.cc', 'client/tls_handshake.cc', 'client/tls_keys.cc',
  'client/feed_reader.cc', 'client/patient_channel.cc', 'client/streams.cc', 'client/watcher.cc', 'client/addresses.cc', 'client/tls_bundle.cc',
  'client/fault.cc', 'client/tls_context.cc',
  cpp_args: program_args, dependencies: cpp_client_needs)
cpp_client = declare_dependency(link_with: cpp_client_library, include_directories: '.', dependencies: cpp_client_needs)
