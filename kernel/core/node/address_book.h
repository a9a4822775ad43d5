// Remembers in the ledger where each member of the ring was last heard, its name, incarnation, counters and protocol.
//
// After a start the node contacts these addresses like seeds, so members find each other even if every seed is gone.
// And it can tell a member that starts whether that one's disk is an older copy (remembered_identity.h). The ledger is
// stored when an address, incarnation or protocol has changed, and at most six times in a tombstone grace period for
// new leases. Incarnations and protocols are noted once every member can read such a ledger. Loop only.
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
          last_run_(past.last_run),
          start_(past.unconfirmed_start(changes.state())),
          lease_interval_{limits.tombstone_grace.us / 6} {}

    /// The addresses to gossip with first: the configured seeds and those remembered here.
    static std::vector<std::string> seeds(std::vector<std::string> configured, const ledger::State& state);
    /// Answers a node that asks for its past; true if the message was such a question.
    bool hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message) const;
    /// Notes what has changed. If a member runs under another incarnation or lease than the one noted, tells it the
    /// noted one (older_copy.h). Call at the end of a turn.
    void pump(const port::Turn& turn, const Ring& ring);
    /// What the watermark must keep. Members are removed from it as they are heard.
    const UnconfirmedStart& unconfirmed_start() const { return start_; }

private:
    std::vector<ledger::Address> known(const Ring& ring) const;
    void tell_noted(const port::Turn& turn) const;
    WallTime last_contact(NodeId node) const {
        return heard_.contains(node) ? WallTime{0} : last_run_.last_contact(node);
    }

    ledger::Changes& changes_;
    member::Members& members_;
    const LastRun last_run_;
    UnconfirmedStart start_;
    std::set<NodeId> heard_;                       ///< The members whose notes are from this run.
    std::uint64_t looked_at_ = ~std::uint64_t{0};  ///< Members::changes() then
    Epoch looked_in_;
    const Duration lease_interval_;
    Instant leases_due_{0};
    bool asked_ = false;
};

}  // namespace ashlar::node
