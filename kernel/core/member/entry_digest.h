// Gossip for small clusters, in which every heartbeat resends the node's whole entry.
// A digest lists one *mark* (ID, incarnation and heartbeat) per node. The limits here also apply to heartbeat_digest.h.
//
// Messages stay below 64 KiB. Each begins at a random place in the membership list, so entries that do not fit are sent
// in a later round. Event loop only.
//
// Paper: van Renesse et al., "Efficient reconciliation and flow control for anti-entropy protocols", 2008.
#pragma once

#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"

namespace ashlar::member {

/// These limits keep a gossip message below 64 KiB. They bound the number and the bytes of the entries in a response,
/// the entries that it requests, and the items in a digest. A request or an item takes up to 23 bytes.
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
/// Returns the entries that the digest's sender lacks, and requests for the entries that the sender has in a newer
/// version.
wire::GossipDelta answer_entry_digest(const Roster& roster, const std::vector<wire::RosterMark>& marks, Random& random);
/// Returns the requested entries that this node has in a newer version than the requester.
wire::GossipDelta wanted_entries(const Roster& roster, const std::vector<wire::RosterMark>& wanted);

}  // namespace ashlar::member
