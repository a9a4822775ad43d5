// Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
//
//   thrift --gen cpp:no_skeleton -out . ashlar.thrift
//   g++ first.cc Ashlar.cpp ashlar_types.cpp ashlar_constants.cpp -o first -lthrift -lssl -lcrypto
//   ./first HOST PORT KEY VALUE
#include "Ashlar.h"

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSSLSocket.h>
#include <csignal>
#include <iostream>

using namespace apache::thrift::protocol;
using namespace apache::thrift::transport;
using namespace ashlar::thrift;

/// A TLS socket factory that also accepts an intermediate CA in authority.crt, without its root.
struct Factory : TSSLSocketFactory {
    Factory() : TSSLSocketFactory(TLSv1_2) {
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ctx_->get()), X509_V_FLAG_PARTIAL_CHAIN);
    }
};

int main(int count, char** arguments) {
    if (count != 5) return 2;
    const std::string host = arguments[1], key = arguments[3], value = arguments[4];
    std::signal(SIGPIPE, SIG_IGN);  // otherwise the process exits when a node closes the connection

    auto factory = std::make_shared<Factory>();
    factory->authenticate(true);  // Thrift accepts a certificate for the host's name or for its IP address
    factory->loadTrustedCertificates("client-app/authority.crt");
    factory->loadCertificate("client-app/client.crt");
    factory->loadPrivateKey("client-app/client.key");
    auto transport = std::make_shared<TFramedTransport>(factory->createSocket(host, std::stoi(arguments[2])));
    transport->open();

    AshlarClient store(std::make_shared<TBinaryProtocol>(transport));
    try {
        PutRequest put;  // an optional field, such as context, is sent only if it was set by its setter
        put.__set_table("default");
        put.__set_key(key);
        put.__set_value(value);
        PutResponse stored;
        store.replace(stored, put);

        GetRequest get;
        get.__set_table("default");
        get.__set_key(key);
        GetResponse found;
        store.get(found, get);
        if (found.__isset.value) std::cout << found.value << '\n';
    } catch (const StoreError& failure) {
        std::cout << "rejected: " << failure.error_code << ' ' << failure.detail << '\n';
    }
    transport->close();
}
