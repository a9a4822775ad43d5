// The two transports to other nodes, for requests and for background work, as configured. A single node has none.
//
// Main thread until the loop runs. Made after the node's loop, so that the messages of a turn are sent at its end.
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
    /// `shared.handler` is the node's loop.
    PeerTransports(PeerContext shared, const Setup& setup, PortSecurity& security);

    /// Binds both ports. Fails with io.
    Result<void> bind();
    /// Goes over to the mode that the ports' security has now.
    void security_changed();
    /// This node's entry in the roster. Needs the identity in the ledger.
    wire::RosterEntry self(const ledger::State& state, const std::string& clients_at) const;
    member::Rules rules() const;
    /// Asks the other members what they remember of this node, before it starts a new incarnation. Takes a moment, or
    /// seconds if no member answers. Fails as node::IdentityCheck::past() does.
    Result<node::RememberedIdentity> check_identity(const ledger::State& state, const std::string& clients_at,
                                                    const node::LastRun& last_run, WallTime now);
    /// Announces the new incarnation to the other members. From here on messages go to and from the node of `loop`.
    Result<void> serve(const wire::RosterEntry& self, NodeLoop& loop);
    /// Where another process with this node's identity runs, as far as is known; empty: nowhere.
    const std::string& duplicate_at() const { return duplicate_at_; }
    /// The connection that was refused last, and why; empty: none.
    std::string newest_refusal() const;
    /// Set if nothing can be sent to this listen.background.
    std::optional<BackgroundSenders::Lost> lost(View address) const {
        return background_ ? background_->lost(address) : std::nullopt;
    }
    /// The names of the nodes that are connected with TLS.
    std::set<std::string> encrypted_nodes() const;
    /// One of the seeds is this node, perhaps under another address.
    bool reaches_itself() const { return background_ && background_->reaches_itself(); }
    /// For the ready line: " peers HOST:PORT background HOST:PORT", or nothing.
    std::string told() const;

private:
    PeerSelf greeting_of(const wire::RosterEntry& self, std::uint32_t life) const;

    const Setup& setup_;
    PortSecurity& security_;
    IdentityCheckRunner questions_;
    std::optional<node::IdentityCheck> inquiry_;
    std::string duplicate_at_;
    QueueBudget budget_;
    std::unique_ptr<RequestTransport> link_;
    std::unique_ptr<BackgroundTransport> background_;
    std::string link_at_;        ///< as bound
    std::string background_at_;  ///< as bound
};

}  // namespace ashlar::host
