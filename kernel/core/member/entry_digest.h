// The exchange of roster entries in which every heartbeat counts as a new version: small clusters use it, and so do all
// nodes with a peer of a protocol before 13. The limits of a message also apply to heartbeat_digest.h.
//
// Messages made here stay below 64 KiB. What does not fit goes with a later round, since each message begins at a
// random place. Loop only. Paper: van Renesse et al., "Efficient reconciliation and flow control for anti-entropy
// protocols", 2008 (digest, delta).
#pragma once

#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"

namespace ashlar::member {

/// Limits of one message. A mark takes 23 bytes at most: 2048 of them, or entries_bytes_max and wanted_max together,
/// are less than 64 KiB.
inline constexpr std::size_t entries_max = 128;
inline constexpr std::size_t entries_bytes_max = 48 * 1024;
inline constexpr std::size_t wanted_max = 512;
inline constexpr std::size_t marks_max = 2048;

inline wire::RosterMark mark_of(const wire::RosterEntry& entry) {
    return wire::RosterMark{entry.node, entry.incarnation, entry.heartbeat};
}

/// Adds entries to a message as long as they fit.
class EntryBudget {
public:
    explicit EntryBudget(wire::GossipDelta& delta) : delta_(delta) {}
    bool full() const { return is_full_; }
    void add(const wire::RosterEntry& entry);

private:
    wire::GossipDelta& delta_;
    std::size_t bytes_ = 0;
    bool is_full_ = false;
};

wire::GossipDigest entry_digest(const Roster& roster, Random& random);
/// What the sender of the digest lacks, and requests for what is newer there.
wire::GossipDelta answer_entry_digest(const Roster& roster, const std::vector<wire::RosterMark>& marks, Random& random);
/// The requested entries that are newer than the marks in the request.
wire::GossipDelta wanted_entries(const Roster& roster, const std::vector<wire::RosterMark>& wanted);

}  // namespace ashlar::member
