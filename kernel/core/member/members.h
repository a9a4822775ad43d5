// The members of the cluster and their state: the roster that gossip spreads, and how this node judges each peer.
//
// Every node writes its own roster entry and passes on those of the others. The higher incarnation is newer, then the
// higher heartbeat. Each second the node sends a digest to a few random peers and now and then to a seed. The peer
// answers with entries that are newer there, and requests those that are older there. Detector plugins get evidence
// from gossip, from direct and indirect probes and from requests, and give this node's opinion of each peer. A peer is
// *down* only when two independent sources agree (down_verdict.h). Incompatible nodes are refused (compatibility.h).
// After a pause of more than three rounds this node does not count the silence of others against them, and marks no
// further peer down for five rounds.
//
// In a *large* cluster (Rules::large_from) the digest carries the heartbeats, and entries travel only when they have
// news (heartbeat_digest.h, own_news.h). The statistics and the epoch in an entry can then be as old as one round for
// every 32 nodes: see entry_age(). Only the nearest live nodes accuse a suspect, and probes are rationed.
//
// A roster entry also carries its node's wall clock: the operator is told of a clock that is far off (clock_lead.h).
//
// Deterministic: no clock but Turn::now, no randomness but `random`. Bounded: wire::members_max nodes, messages below
// 64 KiB for up to 2,048 nodes, a limited number of probes. Nothing here fails: malformed, refused and surplus input is
// counted. Decides liveness only, never ownership. Loop only.
// Papers: van Renesse et al., "A gossip-style failure detection service", 1998; DeCandia et al., Dynamo, 4.8; Das et
// al., "SWIM", 2002.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ashlar/failure_detector.h"
#include "ashlar/host.h"
#include "ashlar/ring.h"
#include "member/common_plugins.h"
#include "port/turn.h"
#include "wire/message.h"

namespace ashlar::member {

struct Rules {
    std::string cluster;             ///< cluster.name, for messages
    std::vector<std::string> seeds;  ///< background addresses, host:port
    Duration gossip_interval = seconds(1);
    std::uint32_t gossip_peers = 2;       ///< random peers per round
    Duration probe_timeout = seconds(1);  ///< of probes that no detector asked for
    Duration clock_skew = seconds(60);    ///< limits.clock_skew: the operator is told of clocks that differ by more
    /// Other nodes have confirmed this node's incarnation before it started. If not, a peer that remembers a higher one
    /// shows that this disk is an older copy.
    bool is_confirmed = true;
    /// From this many nodes on, the cluster is large. Tests lower it, and the limits that apply then follow it.
    std::uint32_t large_from = 64;
};

/// One peer as the operator sees it.
struct MemberStatus {
    const wire::RosterEntry* entry = nullptr;
    PeerState state = PeerState::alive;  ///< decided from all sources
    Opinion own;                         ///< of this node's detector alone
    std::vector<NodeId> accusers;        ///< other nodes, believed alive, that report it as suspect or down
    Instant heard;                       ///< the last sign of life
    Duration clock_lead{0};              ///< how far its clock is ahead of this node's, as far as known
    bool is_hearsay = false;             ///< others relayed its entry, and it has not sent its own here yet
};

class Members {
public:
    Members(FailureDetector& detector, Random& random, Log& log, Meter& meter, Rules rules, wire::RosterEntry self);
    ~Members();
    Members(const Members&) = delete;
    Members& operator=(const Members&) = delete;

    /// Handles a message of the background transport; false: it is none of the roster's.
    bool hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message);
    /// A peer answered a replica request in time, or did not.
    void data_path(NodeId peer, bool alive, Duration round_trip, const Now& now);
    /// Call in every turn of the loop; does nothing before due(). A call much later than due() means that this node was
    /// paused.
    void pump(const port::Turn& turn);
    Instant due() const;

    /// Forgets nodes that are down and have no place in the ring, such as the old ids of members whose disk was
    /// replaced. Call in every turn of the loop.
    void keep_to(const Ring& ring, const Now& now);

    /// Tells one node what this one's entry says now, which others hear with the next round or refresh.
    void report(const port::Turn& turn, NodeId to);
    /// Announces to every node that is not down that this one stops, so that they avoid it at once.
    void announce_stop(const port::Turn& turn);

    /// This node's own entry, spread with the next round. This class keeps the identity, heartbeat and accusations;
    /// other modules write the fields that they own.
    wire::RosterEntry& self();
    const wire::RosterEntry& self() const;

    /// This node itself is always alive; an unknown node is down.
    PeerState state(NodeId node) const;
    /// Whether requests prefer it: neither slow nor suspect nor down.
    bool healthy(NodeId node) const { return state(node) == PeerState::alive; }
    /// Whether a node that is not down reports that its disk hangs.
    bool disk_hangs(NodeId node) const {
        const wire::RosterEntry* known = entry(node);
        return known != nullptr && known->has(wire::Alarm::disk_hangs) && state(node) != PeerState::down;
    }
    /// The last sign of life of a peer, whatever it was.
    Instant heard(NodeId node) const;
    /// The highest heartbeat of a peer that this node has heard, which can be above that of its entry; 0: unknown.
    std::uint64_t heartbeat(NodeId node) const;
    /// How long ago a peer wrote the entry that this node holds, not counting the time that its heartbeats travel.
    Duration entry_age(NodeId node, Instant now) const;
    /// nullptr: unknown. Valid until the next call that is not const.
    const wire::RosterEntry* entry(NodeId node) const;
    /// The node's address on a channel; the address is empty while unknown.
    port::Peer peer(NodeId node, port::Channel channel) const;
    /// All known nodes and this one, sorted by node.
    std::vector<MemberStatus> standings() const;
    /// Names the nodes whose clocks are far from this node's, for the operator; empty: none.
    std::string clock_problem() const;
    /// The address of another process with this node's identity, for the operator; empty: none is known.
    std::string duplicate_problem() const;
    /// The higher incarnation of this node that others remember and its disk does not; 0: none.
    std::uint32_t newer_incarnation() const;
    /// The other process with this identity has a later incarnation, or wins the tie: this node must create no more
    /// versions.
    bool is_superseded() const;
    /// The conflict resolvers that tables use: nodes must agree on their formats (common_plugins.h).
    void use(Resolvers used);
    const Resolvers& used() const;
    /// The nodes that run and are refused for their plugins or protocols, with the reason. Their state is down.
    std::map<NodeId, std::string> refused() const;
    /// The node refused last for its plugins or protocols, and why; empty: none.
    const std::string& newest_refusal() const;
    /// Rises whenever state() of some node, an address or a protocol may have changed.
    std::uint64_t changes() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace ashlar::member
