// Keeps what the node and its ports know of certificates in step: the node hears who connects and how it is secured
// itself, and the ports hear what the members have revoked. Loop only.
#pragma once

#include <functional>

#include "access/guard.h"
#include "host/config/config.h"
#include "host/security/port_security.h"

namespace ashlar::host {

class NodeAccess {
public:
    /// The ports refuse what the ledger has revoked from now on. The references must outlive it.
    NodeAccess(Reactor& reactor, PortSecurity& security, const ledger::Ledger& ledger, const Config& config);
    ~NodeAccess();
    NodeAccess(const NodeAccess&) = delete;
    NodeAccess& operator=(const NodeAccess&) = delete;

    /// Once there is a node. `revoked` is called when the revocations have become others.
    void serve(access::Guard& guard, std::function<void()> revoked);
    /// The node has other keys, or another configuration.
    void security_changed();

private:
    kit::Names revoked_here() const;
    void follow();

    Reactor& reactor_;
    PortSecurity& security_;
    const ledger::Ledger& ledger_;
    const Config& config_;
    access::Guard* guard_ = nullptr;
    std::function<void()> revoked_;
    Epoch epoch_;  ///< whose revocations the ports have
};

}  // namespace ashlar::host
