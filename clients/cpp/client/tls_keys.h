// A client's certificate and the CAs that it trusts.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "ashlar/result.h"
#include "host/security/certificate.h"

using SSL_CTX = struct ssl_ctx_st;

namespace ashlar::client {

/// All three may be the same file.
struct KeyPaths {
    std::string key, certificate, authority;
};

class TlsKeys {
public:
    /// Reads a directory from `ashlar cert client`, a directory with tls.key, tls.crt and ca.crt, or a node's bundle.
    /// `option` is how messages refer to the setting that named the path.
    static Result<std::shared_ptr<const TlsKeys>> read(const std::string& path, const std::string& option);
    /// Loads the given files. Set `is_for_own_node` if they are a node's own files and the connection goes to that same
    /// node. The peer is then accepted only if its certificate has that node's names, but its address and the
    /// certificate's expiry are not checked.
    static Result<std::shared_ptr<const TlsKeys>> make(const KeyPaths& paths, const std::string& option,
                                                       bool is_for_own_node);
    /// Reads the value of ASHLAR_TLS_BUNDLE.
    static Result<std::shared_ptr<const TlsKeys>> from_bundle(std::string_view text);
    /// Reads the files again, because certificates get renewed. Returns `keys` while the files are unusable.
    static std::shared_ptr<const TlsKeys> newest(const std::shared_ptr<const TlsKeys>& keys);

    SSL_CTX* context() const { return context_.get(); }
    const std::string& option() const { return option_; }
    bool is_for_own_node() const { return own_node_.has_value(); }
    bool is_own_node(const host::Certificate& shown) const;

private:
    std::optional<KeyPaths> paths_;  ///< Empty if the keys did not come from files.
    std::string option_;
    std::shared_ptr<SSL_CTX> context_;
    std::optional<host::Certificate> own_node_;
};

}  // namespace ashlar::client
