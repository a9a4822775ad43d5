// What one member remembers of a node, and how that is written into gossip.
//
// A member may report gossip that it has received since its own start, or a *note*, which is the record of the node on
// the member's disk. Released protocols have no field for the difference. They mark a note by the heartbeat 0, and put
// the time of the last contact into `convergence_age`. Only the functions in this file know these two conventions.
#pragma once

#include <optional>

#include "ledger/ledger.h"
#include "wire/roster_entry.h"

namespace ashlar::node {

/// The incarnation that a starting node sends when it asks the members what they remember of it.
inline constexpr std::uint32_t no_incarnation = 0;

struct MemberReport {
    NodeId member;
    std::uint32_t incarnation = no_incarnation;
    /// The highest version counter that the node had reserved. A gossip digest reports none.
    std::optional<std::uint64_t> lease{};
    /// A note is weaker evidence than gossip, because the member's disk may be a restored copy too.
    bool is_note = false;
    /// The latest time at which the member can have exchanged data with the node's other replicas.
    WallTime contact{0};
};

/// Decodes the entry that `member` holds for this node. A member that reports no time of contact is running `now`.
MemberReport decode_report(NodeId member, const wire::RosterEntry& entry, WallTime now);
/// Decodes the item about this node in a digest from `member`.
MemberReport decode_report(NodeId member, const wire::RosterMark& mark);

/// Turns `entry` into a note. `last_contact` is 0 if it is unknown, or if the node has been heard from in this run.
wire::RosterEntry encode_note(wire::RosterEntry entry, const ledger::Address& noted, WallTime last_contact);
/// Returns a note as the item of a digest, which holds only the incarnation.
wire::RosterMark encode_note(const ledger::Address& noted);

}  // namespace ashlar::node
