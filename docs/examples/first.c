// Stores a value over TLS and prints what it reads back. The directory client-app has the client's certificate.
//
//   thrift --gen c_glib -out . ashlar.thrift
//   cc first.c ashlar_ashlar.c ashlar_ashlar_types.c -o first $(pkg-config --cflags --libs thrift_c_glib) -lssl -lcrypto
//   ./first HOST PORT KEY VALUE
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <thrift/c_glib/protocol/thrift_binary_protocol.h>
#include <thrift/c_glib/transport/thrift_framed_transport.h>
#include <thrift/c_glib/transport/thrift_ssl_socket.h>

#include "ashlar_ashlar.h"

// Replaces Thrift's own function, which truncates responses at 16 KiB.
static gint32 read_all(ThriftTransport* socket, gpointer to, guint32 size, GError** error) {
    guint32 have = 0;
    for (int got; have < size; have += got) {
        got = SSL_read(THRIFT_SSL_SOCKET(socket)->ssl, (char*)to + have, size - have);
        if (got <= 0) {
            g_set_error(error, THRIFT_TRANSPORT_ERROR, THRIFT_TRANSPORT_ERROR_RECEIVE, "the connection was closed");
            return -1;
        }
    }
    return size;
}

// For a timeout, set SO_RCVTIMEO on socket->parent.sd once the socket is open.
static ThriftSSLSocket* tls_socket(char* host, int port, GError** error) {
    thrift_ssl_socket_initialize_openssl();
    ThriftSSLSocket* socket = thrift_ssl_socket_new_with_host(SSLTLS, host, port, error);
    if (socket == NULL) return NULL;
    thrift_ssl_load_cert_from_file(socket, "client-app/authority.crt");
    SSL_CTX_use_certificate_chain_file(socket->ctx, "client-app/client.crt");
    SSL_CTX_use_PrivateKey_file(socket->ctx, "client-app/client.key", SSL_FILETYPE_PEM);
    SSL_CTX_set_verify(socket->ctx, SSL_VERIFY_PEER, NULL);
    X509_VERIFY_PARAM* checks = SSL_CTX_get0_param(socket->ctx);
    X509_VERIFY_PARAM_set_flags(checks, X509_V_FLAG_PARTIAL_CHAIN);  // needed if authority.crt contains only an intermediate CA
    if (!X509_VERIFY_PARAM_set1_ip_asc(checks, host)) X509_VERIFY_PARAM_set1_host(checks, host, 0);
    THRIFT_TRANSPORT_GET_CLASS(socket)->read = read_all;
    return socket;
}

static GByteArray* bytes_of(const char* text) {
    return g_byte_array_append(g_byte_array_new(), (const guint8*)text, strlen(text));
}

int main(int count, char** arguments) {
    if (count != 5) return 2;
    signal(SIGPIPE, SIG_IGN);  // otherwise the process exits when a node closes the connection
    GError* error = NULL;
    ThriftSSLSocket* socket = tls_socket(arguments[1], atoi(arguments[2]), &error);
    ThriftTransport* transport = g_object_new(THRIFT_TYPE_FRAMED_TRANSPORT, "transport", socket, NULL);
    ThriftProtocol* protocol = g_object_new(THRIFT_TYPE_BINARY_PROTOCOL, "transport", transport, NULL);
    AshlarAshlarIf* store =
        g_object_new(ASHLAR_TYPE_ASHLAR_CLIENT, "input_protocol", protocol, "output_protocol", protocol, NULL);

    GByteArray *key = bytes_of(arguments[3]), *value = bytes_of(arguments[4]);
    AshlarPutRequest* put = g_object_new(ASHLAR_TYPE_PUT_REQUEST, "table", "default", "key", key, "value", value, NULL);
    // The code that is generated for C sends no default values, so knows_value must be set here.
    AshlarGetRequest* get =
        g_object_new(ASHLAR_TYPE_GET_REQUEST, "table", "default", "key", key, "knows_value", "yes", NULL);
    // Each call needs a new response object.
    AshlarPutResponse* stored = g_object_new(ASHLAR_TYPE_PUT_RESPONSE, NULL);
    AshlarGetResponse* found = g_object_new(ASHLAR_TYPE_GET_RESPONSE, NULL);
    AshlarStoreError* failure = NULL;
    if (thrift_transport_open(transport, &error) && ashlar_ashlar_client_replace(store, &stored, put, &failure, &error) &&
        ashlar_ashlar_client_get(store, &found, get, &failure, &error)) {
        if (found->__isset_value) printf("%.*s\n", (int)found->value->len, (char*)found->value->data);
        return 0;
    }
    if (failure == NULL) {
        fprintf(stderr, "%s\n", error != NULL ? error->message : "no response");
        return 1;
    }
    printf("rejected: %d %s\n", failure->error_code, failure->detail);
    return 0;
}
