// Owns the two transports to other nodes, for requests and for background work. A standalone node has neither.
//
// It is used on the main thread until the loop runs. Create it after the node's loop, so that the messages of a turn
// are sent at the end of that turn.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "host/peers/background_transport.h"
#include "host/peers/request_transport.h"
#include "host/runtime/node_loop.h"
#include "host/startup/identity_check_runner.h"
#include "host/startup/setup.h"
#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::host {

class PeerTransports {
public:
    /// `shared.handler` must be the NodeLoop, which receives the messages of other nodes.
    PeerTransports(PeerContext shared, const Setup& setup, PortSecurity& security);

    /// Binds both ports. Fails with io.
    Result<void> bind();
    /// Applies the current security settings to both transports.
    void security_changed();
    /// Builds the entry that this node gossips about itself. `state` must already hold the node's identity.
    wire::RosterEntry self(const ledger::State& state, const std::string& clients_at) const;
    member::Rules rules() const;
    /// Asks the other members what they remember of this node, to detect restored data or a duplicate process. It
    /// blocks for seconds if no member answers. The errors are those of node::IdentityCheck::past().
    Result<node::RememberedIdentity> check_identity(const ledger::State& state, const std::string& clients_at,
                                                    const node::LastRun& last_run, WallTime now,
                                                    Duration tombstone_grace);
    /// Announces the node's new incarnation to the other members, and connects the transports to `loop`.
    Result<void> serve(const wire::RosterEntry& self, NodeLoop& loop);
    /// The address of another process that is known to run with this node's identity, or an empty string.
    const std::string& duplicate_at() const { return duplicate_at_; }
    /// Describes the last refused connection and the reason, or returns an empty string.
    std::string newest_refusal() const;
    /// Returns the problem if nothing can be sent to the background port at `address`.
    std::optional<BackgroundSenders::Lost> lost(View address) const {
        return background_ ? background_->lost(address) : std::nullopt;
    }
    /// The names of the nodes that are connected with TLS.
    std::set<std::string> encrypted_nodes() const;
    /// Whether one of the seeds is this node, possibly under another address.
    bool reaches_itself() const { return background_ && background_->reaches_itself(); }
    /// Returns " peers HOST:PORT background HOST:PORT" for the ready line, or an empty string for a standalone node.
    std::string told() const;

private:
    PeerSelf greeting_of(const wire::RosterEntry& self, std::uint32_t incarnation) const;

    const Setup& setup_;
    PortSecurity& security_;
    IdentityCheckRunner questions_;
    std::optional<node::IdentityCheck> inquiry_;
    std::string duplicate_at_;
    QueueBudget budget_;
    std::unique_ptr<RequestTransport> link_;
    std::unique_ptr<BackgroundTransport> background_;
    std::string link_at_;        ///< The bound address of the request transport.
    std::string background_at_;  ///< The bound address of the background transport.
};

}  // namespace ashlar::host
