// Debian's libzmq refers to five more libraries, for multicast, WebSockets, Kerberos and CURVE. Ashlar uses only the
// ipc and inproc transports without a security mechanism, so a portable build links this file instead of them. Only a
// local endpoint name or socket option selects those features; nothing that a peer sends can.
#include <cstdio>
#include <cstdlib>

extern "C" {

// libzmq calls these whenever a context is created or destroyed.
bool pgm_init(void*) {
    return true;
}
bool pgm_shutdown() {
    return true;
}
int sodium_init() {
    return 0;
}
int randombytes_close() {
    return 0;
}

[[noreturn]] void omitted_from_zmq() {
    std::fputs("ZeroMQ was asked for a transport or a security mechanism that this build omits\n", stderr);
    std::abort();
}

#define OMITTED(name) [[noreturn, gnu::alias("omitted_from_zmq")]] void name();

// Kerberos
OMITTED(gss_accept_sec_context)
OMITTED(gss_acquire_cred)
OMITTED(gss_delete_sec_context)
OMITTED(gss_display_name)
OMITTED(gss_import_name)
OMITTED(gss_init_sec_context)
OMITTED(gss_release_buffer)
OMITTED(gss_release_cred)
OMITTED(gss_release_name)
OMITTED(gss_unwrap)
OMITTED(gss_wrap)

// NORM
OMITTED(NormCreateInstance)
OMITTED(NormCreateSession)
OMITTED(NormDestroyInstance)
OMITTED(NormDestroySession)
OMITTED(NormGetDescriptor)
OMITTED(NormGetNextEvent)
OMITTED(NormGetRandomSessionId)
OMITTED(NormIsUnicastAddress)
OMITTED(NormNodeDelete)
OMITTED(NormObjectGetType)
OMITTED(NormObjectGetUserData)
OMITTED(NormObjectSetUserData)
OMITTED(NormSetCongestionControl)
OMITTED(NormSetDefaultSyncPolicy)
OMITTED(NormSetDefaultUnicastNack)
OMITTED(NormSetLoopback)
OMITTED(NormSetMulticastInterface)
OMITTED(NormSetRxPortReuse)
OMITTED(NormSetTTL)
OMITTED(NormStartReceiver)
OMITTED(NormStartSender)
OMITTED(NormStopInstance)
OMITTED(NormStopReceiver)
OMITTED(NormStopSender)
OMITTED(NormStreamFlush)
OMITTED(NormStreamOpen)
OMITTED(NormStreamRead)
OMITTED(NormStreamSeekMsgStart)
OMITTED(NormStreamWrite)

// OpenPGM
OMITTED(pgm_bind3)
OMITTED(pgm_close)
OMITTED(pgm_connect)
OMITTED(pgm_error_free)
OMITTED(pgm_free)
OMITTED(pgm_freeaddrinfo)
OMITTED(pgm_getaddrinfo)
OMITTED(pgm_getsockopt)
OMITTED(pgm_gsi_create_from_data)
OMITTED(pgm_recvmsgv)
OMITTED(pgm_send)
OMITTED(pgm_setsockopt)
OMITTED(pgm_socket)

// libsodium
OMITTED(crypto_box)
OMITTED(crypto_box_afternm)
OMITTED(crypto_box_beforenm)
OMITTED(crypto_box_easy_afternm)
OMITTED(crypto_box_keypair)
OMITTED(crypto_box_open)
OMITTED(crypto_box_open_afternm)
OMITTED(crypto_box_open_easy_afternm)
OMITTED(crypto_scalarmult_base)
OMITTED(crypto_secretbox)
OMITTED(crypto_secretbox_open)
OMITTED(randombytes)
OMITTED(sodium_allocarray)
OMITTED(sodium_free)

// The SHA-1 code for WebSockets, which is part of libzmq but has a licence of its own
OMITTED(sha1_init)
OMITTED(sha1_loop)
OMITTED(sha1_result)

// libbsd
OMITTED(strlcpy)

// Constants that only the omitted features read.
const void* GSS_C_NT_HOSTBASED_SERVICE = nullptr;
const void* GSS_C_NT_USER_NAME = nullptr;
const void* NORM_INSTANCE_INVALID = nullptr;
const void* NORM_NODE_ANY = nullptr;
const void* NORM_OBJECT_INVALID = nullptr;
const void* NORM_SESSION_INVALID = nullptr;
}
