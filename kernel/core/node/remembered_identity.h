// What other members remember of a node. By this it knows at its start whether its disk is an older copy.
//
// What a member heard while it ran is proof. What it only has in its ledger, a note, is none, since all members may
// have been restored from copies. A note tells which actors are used up. It keeps the node out only if the member's
// own data is so much newer than the copy that tombstones may have been purged in between.
//
// The question is a frame without an incarnation, with a roster entry that says where to answer (identity_check.h).
// Members answer with the node's entry from their roster or ledger, even while they start. Every release answers, since
// a node that sends under an outdated incarnation is told the latest one. Pure.
#pragma once

#include <string>

#include "ledger/ledger.h"
#include "node/last_run.h"
#include "wire/message.h"

namespace ashlar::node {

/// The result of that question.
struct RememberedIdentity {
    bool is_answered = false;   ///< at least one member answered
    bool is_confirmed = false;  ///< a member knows how far the node had come, and the disk knows as much
    std::string duplicate_at;   ///< not empty: another process with this node's identity runs there
    std::uint32_t life = 0;     ///< the last incarnation in the ledger; 0: no member was asked
    std::uint32_t latest = 0;   ///< the last incarnation that any member knows
    std::uint32_t known = 0;    ///< the last incarnation that the disk has announced; 0: no member was asked
    /// The last time that this node's clock was known to show, but not later than the others' clocks show now. If the
    /// clock was set back since, stamps continue from here.
    WallTime wall{0};
    Epoch epoch{};                   ///< the latest that any member had
    std::uint64_t lease = 0;         ///< the counter lease that the disk had before this start
    std::uint64_t lost_lease = 0;    ///< a higher lease that a member has noted for the incarnation `known`; 0: none
    std::uint32_t skipped_life = 0;  ///< A member has noted a lost run in this incarnation, before the last start.
    /// How much newer than this disk the data of the members is that know more. It is 0 if that is unknown.
    Duration members_lead{0};
    LastRun last_run{};

    /// Some members know an incarnation or a lease that this disk does not: it is an older copy, or their notes are
    /// wrong.
    bool is_older() const { return known != 0 && (latest > known || lost_lease != 0 || skipped_life != 0); }
    /// Records a member's entry for this node, which has an incarnation or a lease that the disk does not know.
    void add_evidence(const wire::RosterEntry& seen, WallTime now);
    /// Whether those members may have purged tombstones that this disk lacks. A tombstone is purged a whole grace
    /// period after every replica had it, and only by a node that has been running for that long. That node has renewed
    /// its watermark after half of the period (watermark_writer.h).
    bool may_lack_purged_tombstones(Duration tombstone_grace) const {
        return members_lead.us > 0 && members_lead.us >= tombstone_grace.us / 2;
    }
    /// Fails with conflict if may_lack_purged_tombstones().
    Result<void> check_age(Duration tombstone_grace) const;
    /// What to keep in the watermark after this start, which has left the node metadata in `state`.
    UnconfirmedStart unconfirmed_start(const ledger::State& state) const;
    /// Tells an operator that the node runs although is_older().
    std::string warning() const;
    /// Tells an operator that a running node has stopped serving because is_older().
    std::string refusal() const;
};

/// The incarnation in a frame that asks for the past.
inline constexpr std::uint32_t no_incarnation = 0;

/// The roster entry of a node that asks for its past; nullptr: the message is no such question.
const wire::RosterEntry* asks_for_its_past(const wire::Sender& from, const wire::Message& message);
/// The answer. `known`: the roster's entry of the asking node, if any. An entry that only the ledger knows has
/// heartbeat 0, and `last_contact` (see LastRun) in the field convergence_age, which every protocol has. If nothing is
/// known, the node's own entry is returned. `self` is added for its clock.
wire::Message remembered(const ledger::State& state, const wire::RosterEntry* known, const wire::RosterEntry& asker,
                         const wire::RosterEntry& self, WallTime last_contact);
/// From this protocol on, a running node understands noted_lease().
inline constexpr std::uint8_t protocol_of_noted_leases = 15;
/// Tells a member the incarnation and the lease that this node's ledger has for it, as an entry with heartbeat 0.
wire::Message noted_lease(const ledger::Address& noted, WallTime last_contact);
/// "2.5": start 5 of incarnation 2.
std::string incarnation_text(std::uint32_t life);
/// Tells an operator that the data directory is an older copy, what others remember, what the disk knows, and what to
/// do.
std::string older_copy_words(View remembered, View known);
/// "versions up to 1048600 of incarnation 2.5"
std::string lease_text(std::uint64_t lease, std::uint32_t life);
/// Whether this ledger has noted the latest incarnation of every other member. True once all can read such a ledger.
bool lives_are_noted(const ledger::State& state);

}  // namespace ashlar::node
