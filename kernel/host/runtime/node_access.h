// Passes security information between the ports and the node's access control (access::Guard). The guard learns which
// users connect and how the node is secured, and the ports learn which certificates are revoked. Once a second, the
// class also checks the audit file and the expiry of other nodes' certificates. Use it only on the event loop.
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
    /// From construction on, the ports reject the certificates that the stored cluster metadata lists as revoked. The
    /// arguments must outlive this object.
    NodeAccess(Reactor& reactor, PortSecurity& security, const ledger::Ledger& ledger, const Config& config,
               const ConsoleLog& log);
    ~NodeAccess();
    NodeAccess(const NodeAccess&) = delete;
    NodeAccess& operator=(const NodeAccess&) = delete;

    /// Attaches the node's access control, once the node exists. `revoked` is called whenever the certificates of
    /// connected nodes must be checked again.
    void serve(access::Guard& guard, std::function<void()> revoked);
    /// Call this after the node's credentials or security settings have changed.
    void security_changed();

private:
    kit::Names revoked_here() const;
    void update_guard();
    void update_revocations();
    void check_each_second();

    Reactor& reactor_;
    PortSecurity& security_;
    const ledger::Ledger& ledger_;
    const Config& config_;
    const ConsoleLog& log_;
    Timer timer_;
    std::uint32_t nodes_changed_ = 0;  ///< PortSecurity::nodes_changed() when the guard was last updated.
    access::Guard* guard_ = nullptr;
    std::function<void()> revoked_;
    Epoch epoch_;  ///< The epoch of the revocations that the ports currently enforce.
};

}  // namespace ashlar::host
