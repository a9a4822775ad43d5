// The certificates by which this command is known to nodes, and knows them.
//
// A folder that `ashlar keys client` has made, one with the names that Kubernetes and cert-manager use (tls.key,
// tls.crt, ca.crt), or the file of a node.
#pragma once

#include <memory>
#include <string>

#include "common/result.h"
#include "host/security/certificate.h"

using SSL_CTX = struct ssl_ctx_st;

namespace ashlar::cli {

/// All three may be the same file.
struct KeyPaths {
    std::string key, certificate, authority;
};

class TlsKeys {
public:
    static Result<std::shared_ptr<const TlsKeys>> read(const std::string& path);
    /// Of the node on this machine, which then is the only one that they are for: it is known by the names in its
    /// certificate, at whatever address it is called, and also when that has ended.
    static Result<std::shared_ptr<const TlsKeys>> read_of_node(const KeyPaths& paths);
    /// What the files of these have become: a command may run for longer than a certificate holds. The same ones while
    /// the files cannot be used, as when they are half written.
    static std::shared_ptr<const TlsKeys> newest(const std::shared_ptr<const TlsKeys>& keys);

    SSL_CTX* context() const { return context_.get(); }
    /// Whether a node with this certificate may be the one that was called.
    bool is_own_node(const host::Certificate& shown) const;
    bool is_for_own_node() const { return is_for_own_node_; }

private:
    TlsKeys(KeyPaths paths, std::shared_ptr<SSL_CTX> context, host::Certificate own, bool is_for_own_node)
        : paths_(std::move(paths)),
          context_(std::move(context)),
          own_(std::move(own)),
          is_for_own_node_(is_for_own_node) {}
    static Result<std::shared_ptr<const TlsKeys>> make(const KeyPaths& paths, bool is_for_own_node);

    KeyPaths paths_;
    std::shared_ptr<SSL_CTX> context_;
    host::Certificate own_;
    bool is_for_own_node_;
};

}  // namespace ashlar::cli
