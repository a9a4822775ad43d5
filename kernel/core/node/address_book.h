// Stores each member's address, name, incarnation, protocol and lease (reserved write counters) in the node metadata.
//
// After a restart, the node contacts these addresses like seeds, so members find each other even if every seed is gone.
// The records also tell a starting member whether its disk is an outdated copy (disk_verdict.h). The file is
// written when an address, incarnation or protocol changes, and for new leases at most six times per tombstone grace
// period. Event loop only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "ashlar/ring.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "node/remembered_identity.h"
#include "port/limits.h"

namespace ashlar::node {

class AddressBook {
public:
    AddressBook(ledger::Changes& changes, member::Members& members, const port::Limits& limits,
                const RememberedIdentity& past)
        : changes_(changes),
          members_(members),
          last_run_(past.disk.last_run),
          start_(past.unconfirmed_start(changes.state())),
          lease_interval_{limits.tombstone_grace.us / 6} {}

    /// Returns the addresses to gossip with first: the configured seeds and the recorded addresses of members.
    static std::vector<std::string> seeds(std::vector<std::string> configured, const ledger::State& state);
    /// Answers a starting node that asks for this node's record of it. Returns false for any other message.
    bool hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message) const;
    /// Stores the members' changed details, and is called at the end of a turn. A member whose gossip contradicts its
    /// stored record is sent that record, so that it can detect that its disk is an outdated copy (older_copy.h).
    void pump(const port::Turn& turn, const Ring& ring);
    /// Returns the record of this node's last start if some members have not been heard from since (last_run.h).
    const UnconfirmedStart& unconfirmed_start() const { return start_; }

private:
    std::vector<ledger::Address> known(const Ring& ring) const;
    void send_noted_incarnations(const port::Turn& turn) const;
    WallTime last_contact(NodeId node) const {
        return heard_.contains(node) ? WallTime{0} : last_run_.last_contact(node);
    }

    ledger::Changes& changes_;
    member::Members& members_;
    const LastRun last_run_;
    UnconfirmedStart start_;
    std::set<NodeId> heard_;                       ///< The members that this node has heard from since it started.
    std::uint64_t looked_at_ = ~std::uint64_t{0};  ///< Members::changes() at the last update.
    Epoch looked_in_;
    const Duration lease_interval_;
    Instant leases_due_{0};
    bool asked_ = false;
};

}  // namespace ashlar::node
