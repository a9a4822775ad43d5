#include "client/tls_keys.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <unistd.h>

#include <openssl/ssl.h>

#include "client/tls_bundle.h"
#include "client/tls_context.h"
#include "host/security/credentials.h"

namespace ashlar::client {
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
    // The CA's own directory contains the certificate of the first administrator.
    const std::string admin = path + "/client-admin";
    if (files::exists(admin + "/client.key", ignored))
        return {admin + "/client.key", admin + "/client.crt", admin + "/authority.crt"};
    return usual;
}

}  // namespace

Result<std::shared_ptr<const TlsKeys>> TlsKeys::make(const KeyPaths& paths, const std::string& option,
                                                     bool is_for_own_node) {
    const auto wrong = [&](const std::string& what) {
        return fail(Code::invalid_request, option + ": " + what + what_helps);
    };
    std::vector<std::string> texts;
    for (const std::string* path : {&paths.key, &paths.certificate, &paths.authority}) {
        if (::access(path->c_str(), R_OK) != 0) return wrong("cannot read " + *path + ": " + std::strerror(errno));
        std::ifstream file(*path, std::ios::binary);
        texts.emplace_back(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
    }
    const bool is_bundle = paths.key == paths.authority;
    auto read = host::Credentials::read(is_bundle ? host::texts_of_bundle(texts[0])
                                                  : host::KeyTexts{texts[0], texts[1], texts[2]});
    const std::string named = is_bundle ? paths.key : paths.key + ", " + paths.certificate + " and " + paths.authority;
    if (!read) return wrong(named + " cannot be used: " + read.error().detail);
    const auto made = new_client_context();
    if (!made) return made.error();
    std::shared_ptr<SSL_CTX> context = *made;
    if (auto used = read->use_in(*context); !used) return wrong(named + " cannot be used: " + used.error().detail);
    if (is_for_own_node) X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_NO_CHECK_TIME);
    auto out = std::make_shared<TlsKeys>();
    out->paths_ = paths;
    out->option_ = option;
    out->context_ = std::move(context);
    if (is_for_own_node) out->own_node_ = host::read_certificate(*read->own);
    return std::shared_ptr<const TlsKeys>(out);
}

Result<std::shared_ptr<const TlsKeys>> TlsKeys::read(const std::string& path, const std::string& option) {
    return make(paths_of(path), option, false);
}

Result<std::shared_ptr<const TlsKeys>> TlsKeys::from_bundle(std::string_view text) {
    const auto wrong = [](const std::string& flaw) {
        return fail(Code::invalid_request, std::string(bundle_variable) + " cannot be used: " + flaw +
                                               ". Set it to the output of `ashlar cert client NAME --bundle`");
    };
    const auto read = read_bundle(text);
    if (!read) return wrong(read.error().detail);
    const auto context = new_client_context();
    if (!context) return context.error();
    if (!read->use_in(**context))
        return wrong("OpenSSL rejects its certificate, whose key or signature may be too weak");
    auto out = std::make_shared<TlsKeys>();
    out->option_ = bundle_variable;
    out->context_ = *context;
    return std::shared_ptr<const TlsKeys>(out);
}

std::shared_ptr<const TlsKeys> TlsKeys::newest(const std::shared_ptr<const TlsKeys>& keys) {
    if (!keys->paths_) return keys;
    const auto again = make(*keys->paths_, keys->option_, keys->is_for_own_node());
    return again ? *again : keys;
}

bool TlsKeys::is_own_node(const host::Certificate& shown) const {
    return shown.cluster == own_node_->cluster && shown.kind == own_node_->kind && shown.name == own_node_->name;
}

}  // namespace ashlar::client
