// Chooses the peers that a gossip round contacts.
//
// A round mostly contacts live peers. It sometimes adds a peer that is down, so that the sides of a healed network
// partition meet again, and a seed, so that clusters that formed separately meet. If other nodes report this node as
// failed, the round contacts one of them, so that the report is withdrawn sooner. All random choices come from
// `random`. Event loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"
#include "port/turn.h"

namespace ashlar::member {

/// Returns a node's address on this channel and the highest common protocol. The result points into `theirs`.
port::Peer peer_of(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, port::Channel channel);

/// Picks up to `count` distinct nodes at random.
std::vector<NodeId> choose(std::vector<NodeId> from, std::size_t count, Random& random);

/// Picks up to `count` random peers that are not down.
std::vector<NodeId> choose_anywhere(const Roster& roster, std::size_t count, Random& random);
/// Picks up to `count` of the live peers that are 1, 2, 4, 8... places after this node in the order of IDs, and
/// occasionally any others. Gossip spreads as fast as with random partners, but needs only about 2 log2 n connections.
std::vector<NodeId> choose_nearby(const Roster& roster, std::size_t count, Random& random);
/// Adds to `chosen` one node that reports this node as failed, if there is any, and sometimes one peer that is down.
void add_doubters(const Roster& roster, std::vector<NodeId>& chosen, Random& random);

/// Tracks the seeds whose address belongs to no known node, because a separate cluster may have formed there. A seed
/// that is given as a host name never matches an address, so it is contacted indefinitely.
class UnmetSeeds {
public:
    /// Returns the seeds to contact in this gossip round. The results point into `seeds`, which must not change between
    /// calls.
    std::vector<View> choose(const Roster& roster, const std::vector<std::string>& seeds, Random& random);

private:
    std::vector<View> unmet_;
    std::optional<std::uint64_t> as_of_;  ///< The value of Roster::address_changes() for which unmet_ was computed.
};

}  // namespace ashlar::member
