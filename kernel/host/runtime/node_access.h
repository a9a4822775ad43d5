// Keeps what the node and its ports know of certificates in step: the node hears who connects and how it is secured
// itself, and the ports hear what the members have revoked. Once a second it also checks the audit file, and whether
// the certificate of a connected node has expired. Loop only.
#pragma once

#include <functional>

#include "access/guard.h"
#include "host/config/config.h"
#include "host/event_loop/timer.h"
#include "host/log/console_log.h"
#include "host/security/port_security.h"

namespace ashlar::host {

class NodeAccess {
public:
    /// The ports refuse what the ledger has revoked from now on. The references must outlive it.
    NodeAccess(Reactor& reactor, PortSecurity& security, const ledger::Ledger& ledger, const Config& config,
               const ConsoleLog& log);
    ~NodeAccess();
    NodeAccess(const NodeAccess&) = delete;
    NodeAccess& operator=(const NodeAccess&) = delete;

    /// Once there is a node. `revoked` is called when the connections to other nodes must be judged again.
    void serve(access::Guard& guard, std::function<void()> revoked);
    /// The node has other keys, or another configuration.
    void security_changed();

private:
    kit::Names revoked_here() const;
    void tell_guard();
    void follow();
    void check_each_second();

    Reactor& reactor_;
    PortSecurity& security_;
    const ledger::Ledger& ledger_;
    const Config& config_;
    const ConsoleLog& log_;
    Timer timer_;
    std::uint32_t nodes_changed_ = 0;  ///< PortSecurity::nodes_changed() when the guard was last told
    access::Guard* guard_ = nullptr;
    std::function<void()> revoked_;
    Epoch epoch_;  ///< whose revocations the ports have
};

}  // namespace ashlar::host
