// Chooses the peers that a gossip round contacts.
//
// These are live peers; sometimes one that is down, so that the halves of a healed network meet again; sometimes a
// seed, so that clusters that formed apart meet; and one of the nodes that report this one as silent, so that it hears
// from this node sooner. All random choices come from `random`. Loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"
#include "port/turn.h"

namespace ashlar::member {

/// The address of a node on this channel, and the highest protocol both speak. Borrows from `theirs`.
port::Peer peer_of(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, port::Channel channel);

/// `count` of them at random, without repetition.
std::vector<NodeId> choose(std::vector<NodeId> from, std::size_t count, Random& random);

/// `count` peers that are not down, at random.
std::vector<NodeId> choose_anywhere(const Roster& roster, std::size_t count, Random& random);
/// `count` of the live peers that stand 1, 2, 4, 8... places after this node, and now and then any other. Gossip
/// spreads as fast as with random partners, but a node needs connections to only about 2 log2 n others.
std::vector<NodeId> choose_nearby(const Roster& roster, std::size_t count, Random& random);
/// Adds the peer that is down and the accuser that this round contacts, if any.
void add_doubters(const Roster& roster, std::vector<NodeId>& chosen, Random& random);

/// Seeds whose address is neither this node's nor that of a known node: a cluster may have formed apart there. A seed
/// given as a host name never matches an address, so the node keeps contacting it.
class UnmetSeeds {
public:
    /// The addresses borrow from `seeds`, which must be the same in every call.
    std::vector<View> choose(const Roster& roster, const std::vector<std::string>& seeds, Random& random);

private:
    std::vector<View> unmet_;
    std::optional<std::uint64_t> as_of_;  ///< Roster::address_changes
};

}  // namespace ashlar::member
