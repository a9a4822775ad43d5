// Chooses the peers that a gossip round contacts.
//
// These are random live peers; sometimes one that is down, so that the halves of a healed network meet again; sometimes
// a seed, so that clusters that formed apart meet; and one of the nodes that report this one as silent, so that it
// hears from this node sooner. All random choices come from `random`. Loop only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "member/roster.h"
#include "port/turn.h"

namespace ashlar::member {

/// The address of a node on this channel, and the highest protocol both speak. Borrows from `theirs`.
port::Peer peer_of(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, port::Channel channel);

/// The addresses borrow from roster and seeds.
std::vector<port::Peer> choose_targets(const Roster& roster, const std::vector<std::string>& seeds,
                                       std::uint32_t gossip_peers, Random& random);

/// `count` of them at random, without repetition.
std::vector<NodeId> choose(std::vector<NodeId> from, std::size_t count, Random& random);

}  // namespace ashlar::member
