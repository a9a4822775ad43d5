#include "connection/tls_keys.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <unistd.h>

#include <openssl/ssl.h>

#include "host/security/credentials.h"

namespace ashlar::cli {
namespace {

namespace files = std::filesystem;

constexpr const char* what_helps =
    ". Use a directory created by `ashlar cert client`, or one that contains tls.key, tls.crt and ca.crt";

KeyPaths paths_of(const std::string& path) {
    std::error_code ignored;
    if (!files::is_directory(path, ignored)) return {path, path, path};
    const KeyPaths usual{path + "/client.key", path + "/client.crt", path + "/authority.crt"};
    if (files::exists(usual.key, ignored)) return usual;
    if (files::exists(path + "/tls.key", ignored)) return {path + "/tls.key", path + "/tls.crt", path + "/ca.crt"};
    // The folder of the authority itself has that of the first operator.
    const std::string admin = path + "/client-admin";
    if (files::exists(admin + "/client.key", ignored))
        return {admin + "/client.key", admin + "/client.crt", admin + "/authority.crt"};
    return usual;
}

Result<std::array<std::string, 3>> texts_in(const KeyPaths& paths) {
    std::array<std::string, 3> out;
    std::size_t at = 0;
    for (const std::string* path : {&paths.key, &paths.certificate, &paths.authority}) {
        if (::access(path->c_str(), R_OK) != 0)
            return misused("--tls-dir: cannot read " + *path + ": " + std::strerror(errno) + what_helps);
        std::ifstream file(*path, std::ios::binary);
        out.at(at++).assign(std::istreambuf_iterator<char>(file), {});
    }
    return out;
}

}  // namespace

Result<std::shared_ptr<const TlsKeys>> TlsKeys::make(const KeyPaths& paths, bool is_for_own_node) {
    const auto found = texts_in(paths);
    if (!found) return found.failure();
    const std::array<std::string, 3>& texts = *found;
    const bool is_bundle = paths.key == paths.authority;
    auto read = host::Credentials::read(is_bundle ? host::texts_of_bundle(texts[0])
                                                  : host::KeyTexts{texts[0], texts[1], texts[2]});
    const std::string named = is_bundle ? paths.key : paths.key + ", " + paths.certificate + " and " + paths.authority;
    if (!read) return misused("--tls-dir: " + named + " cannot be used: " + read.error().detail + what_helps);
    std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    if (!context) return failed("cannot initialise OpenSSL: " + host::openssl_reason());
    SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
    SSL_CTX_set_mode(context.get(), SSL_MODE_AUTO_RETRY);
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    if (auto used = read->use_in(*context); !used)
        return misused("--tls-dir: " + named + " cannot be used: " + used.error().detail + what_helps);
    if (is_for_own_node) X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_NO_CHECK_TIME);
    return std::shared_ptr<const TlsKeys>(
        new TlsKeys(paths, std::move(context), host::read_certificate(*read->own), is_for_own_node));
}

Result<std::shared_ptr<const TlsKeys>> TlsKeys::read(const std::string& path) {
    return make(paths_of(path), false);
}

Result<std::shared_ptr<const TlsKeys>> TlsKeys::read_of_node(const KeyPaths& paths) {
    return make(paths, true);
}

std::shared_ptr<const TlsKeys> TlsKeys::newest(const std::shared_ptr<const TlsKeys>& keys) {
    const auto again = make(keys->paths_, keys->is_for_own_node_);
    return again ? *again : keys;
}

bool TlsKeys::is_own_node(const host::Certificate& shown) const {
    return shown.cluster == own_.cluster && shown.kind == own_.kind && shown.name == own_.name;
}

}  // namespace ashlar::cli
