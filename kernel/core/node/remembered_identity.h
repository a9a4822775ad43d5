// What the other members remember of a node, from which it learns at its start whether its disk is an outdated copy.
//
// A starting node asks by sending its gossip entry without an incarnation (identity_check.h). Members answer with the
// entry that they hold in memory or on disk, even while they are starting.
#pragma once

#include <string>

#include "ledger/ledger.h"
#include "node/disk_verdict.h"
#include "wire/message.h"

namespace ashlar::node {

/// The end of every error about a data directory that the members have rejected.
inline constexpr View outdated_advice =
    ". If the wrong disk is mounted, mount the right one. Otherwise, while a majority of the members is running, move "
    "this node's files aside and start it with an empty data directory; it will replace its old identity and be "
    "rebuilt from the other replicas. Keep the files, which may hold writes that no other node has. To use them "
    "anyway, stop all nodes, remove the file `watermark.outdated` from each rejected directory, and start those nodes "
    "first";

/// What a starting node has learned from the members about its earlier runs.
struct RememberedIdentity {
    bool is_answered = false;   ///< At least one member has answered.
    bool is_confirmed = false;  ///< The members have confirmed that the disk is current.
    std::string duplicate_at;   ///< If not empty, another process with this node's identity runs at this address.
    std::uint32_t life = 0;     ///< The last incarnation in the node metadata, or 0 if no member was asked.
    /// The last wall-clock time that members saw from this node before the restart, capped at the members' current
    /// time. Timestamps continue from here if this node's clock has been set back.
    WallTime wall{0};
    Epoch epoch{};  ///< The latest epoch that any member has reported.
    DiskRecord disk{};
    DiskVerdict verdict{};

    /// Whether a member reports an incarnation or a counter lease of this node that the disk does not record. Unless
    /// the member's record is wrong, the disk is then an outdated copy.
    bool is_older() const { return verdict.state != DiskVerdict::State::current; }
    /// Fails with conflict if the verdict forbids the start.
    Result<void> check_start() const;
    /// Returns the record of this start to save in the watermark. `state` is the node metadata after the start.
    UnconfirmedStart unconfirmed_start(const ledger::State& state) const;
    /// Returns the message for the operator of a node that keeps running although is_older() is true.
    std::string warning() const;
    /// Returns the message for the operator of a node that has stopped serving because is_older() is true.
    std::string refusal() const;
};

/// If the message is a starting node's question about its earlier runs, returns its gossip entry, or else nullptr.
const wire::RosterEntry* asks_for_its_past(const wire::Sender& from, const wire::Message& message);
/// Builds the answer that tells a starting node what this node remembers of it. The answer contains its gossip entry
/// `known`, or the entry that it sent (`asker`) if `known` is null. If this node's disk records a later incarnation,
/// that is sent instead, as a note (member_report.h). This node's own entry, `self`, is included to report its clock.
wire::Message remembered(const ledger::State& state, const wire::RosterEntry* known, const wire::RosterEntry& asker,
                         const wire::RosterEntry& self, WallTime last_contact);
/// Builds the message that tells a member which incarnation and counter lease this node has stored for it.
wire::Message noted_lease(const ledger::Address& noted, WallTime last_contact);
/// Formats an incarnation. For example, "2.5" is start 5 of incarnation 2.
std::string incarnation_text(std::uint32_t life);
/// Returns the error for a running node that a later incarnation has superseded, given what the members remember and
/// what the disk knows.
std::string older_copy_words(View remembered, View known);
/// Whether the node metadata records an incarnation for every other member, as it does once all support that format.
bool lives_are_noted(const ledger::State& state);

}  // namespace ashlar::node
