// What the other members remember of a node, from which it learns at its start whether its disk is an outdated copy.
//
// What a member has heard during its current run is proof. A *note*, which the member has only in its ledger, is not,
// because all members may have been restored from copies. A note shows which actors are used up. It keeps the node from
// starting only if the member's data is so much newer than the copy that tombstones may have been purged in between.
//
// The question is a frame without an incarnation, whose roster entry says where to answer (identity_check.h). Members
// answer with the node's entry from their roster or ledger, even while they are starting. Every release answers,
// because all of them tell a node that uses an outdated incarnation about the latest one.
#pragma once

#include <string>

#include "ledger/ledger.h"
#include "node/last_run.h"
#include "wire/message.h"

namespace ashlar::node {

/// What a starting node has learned from the members about its earlier runs.
struct RememberedIdentity {
    bool is_answered = false;   ///< At least one member has answered.
    bool is_confirmed = false;  ///< The members have confirmed that the disk is current.
    std::string duplicate_at;   ///< If not empty, another process with this node's identity runs at this address.
    std::uint32_t life = 0;     ///< The last incarnation in the ledger, or 0 if no member was asked.
    std::uint32_t latest = 0;   ///< The last incarnation that any member knows.
    std::uint32_t known = 0;    ///< The last incarnation that this disk has announced, or 0 if no member was asked.
    /// The last time that this node's clock is known to have shown, capped at the time that the others' clocks show
    /// now. If the clock has been set back since, timestamps continue from here.
    WallTime wall{0};
    Epoch epoch{};                   ///< The latest epoch that any member has reported.
    std::uint64_t lease = 0;         ///< The counter lease on the disk before this start.
    std::uint64_t lost_lease = 0;    ///< A lease above `lease` that a member has recorded for `known`, or 0.
    std::uint32_t skipped_life = 0;  ///< An earlier incarnation in which a member saw a run that this disk lacks.
    /// How much newer the data of the members that report a later run is than this disk, or 0 if unknown.
    Duration members_lead{0};
    LastRun last_run{};

    /// Whether a member reports an incarnation or a counter lease of this node that the disk does not record. Unless
    /// the member's record is wrong, the disk is then an outdated copy.
    bool is_older() const { return known != 0 && (latest > known || lost_lease != 0 || skipped_life != 0); }
    /// Records a member's entry for this node, which has an incarnation or a lease that the disk does not know.
    void add_evidence(const wire::RosterEntry& seen, WallTime now);
    /// Whether the members that report a later run may have purged tombstones that this disk lacks. A node purges a
    /// tombstone only after running for a whole grace period since all replicas had it, and renews its watermark
    /// halfway through that period (watermark_writer.h). A lead of half the grace period is therefore the threshold.
    bool may_lack_purged_tombstones(Duration tombstone_grace) const {
        return members_lead.us > 0 && members_lead.us >= tombstone_grace.us / 2;
    }
    /// Fails with conflict if the disk may lack tombstones that other members have purged.
    Result<void> check_age(Duration tombstone_grace) const;
    /// Returns the record of this start to save in the watermark. `state` is the node metadata after the start.
    UnconfirmedStart unconfirmed_start(const ledger::State& state) const;
    /// Returns the message for the operator of a node that keeps running although is_older() is true.
    std::string warning() const;
    /// Returns the message for the operator of a node that has stopped serving because is_older() is true.
    std::string refusal() const;
};

/// The incarnation in the frame with which a starting node asks what the members remember of it.
inline constexpr std::uint32_t no_incarnation = 0;

/// Returns the sender's roster entry if the message asks what is remembered of the sender, and otherwise nullptr.
const wire::RosterEntry* asks_for_its_past(const wire::Sender& from, const wire::Message& message);
/// Builds the answer to a starting node. `known` is that node's gossip entry, if there is one. Otherwise the stored
/// record is sent with heartbeat 0, and with `last_contact` (see LastRun) in the field convergence_age, which every
/// protocol has. If nothing is known, the asker's own entry is returned. `self` reports this node's clock.
wire::Message remembered(const ledger::State& state, const wire::RosterEntry* known, const wire::RosterEntry& asker,
                         const wire::RosterEntry& self, WallTime last_contact);
/// The first protocol version in which a running node understands the message that noted_lease() builds.
inline constexpr std::uint8_t protocol_of_noted_leases = 15;
/// Builds the message that tells a member which incarnation and counter lease this node has stored for it.
wire::Message noted_lease(const ledger::Address& noted, WallTime last_contact);
/// Formats an incarnation. For example, "2.5" is start 5 of incarnation 2.
std::string incarnation_text(std::uint32_t life);
/// Returns the error for an outdated data directory, given what the members remember and what the disk knows.
std::string older_copy_words(View remembered, View known);
/// Returns text such as "versions up to 1048600 of incarnation 2.5".
std::string lease_text(std::uint64_t lease, std::uint32_t life);
/// Whether the node metadata records an incarnation for every other member, as it does once all support that format.
bool lives_are_noted(const ledger::State& state);

}  // namespace ashlar::node
