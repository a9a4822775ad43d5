// Which replicas to ask: the preference list, filtered by the health of its nodes. Pure.
//
// Paper: DeCandia et al., Dynamo, SOSP 2007, 4.6 (sloppy quorum: the first N healthy nodes, hints for the absent).
#pragma once

#include <vector>

#include "ashlar/failure_detector.h"
#include "ashlar/replicator.h"

namespace ashlar::tables {

/// What this node knows of the others.
class Health {
public:
    virtual PeerState state(NodeId node) const = 0;
    /// Empty if not known.
    virtual View datacentre(NodeId) const { return {}; }
    /// Whether this node has ever heard of it.
    virtual bool known(NodeId) const { return true; }
    /// The highest counter by which it may have named a version; 0 if not known.
    virtual std::uint64_t counters(NodeId) const { return 0; }
    /// Whether its disk has space; true if not known.
    virtual bool takes_writes(NodeId) const { return true; }
    /// Whether it has all data of the ranges it owns; true if not known.
    virtual bool is_whole(NodeId) const { return true; }
    bool near(NodeId a, NodeId b) const { return datacentre(a) == datacentre(b); }

protected:
    ~Health() = default;
};

/// A node to ask. If it is a stand-in, it stores a hint for the absent owner.
struct Target {
    NodeId node;
    NodeId absent;  ///< {0}: the node is an owner itself
    bool owner() const { return absent.value == 0; }
    bool operator==(const Target&) const = default;
};

bool is_owner(const Walk& walk, NodeId node);

/// For a write: all owners that are not down, `self` first, then a stand-in for each that is, if possible in the same
/// data centre. An owner without a stand-in is left out.
void choose_writers(const Walk& walk, NodeId self, const Health& health, std::vector<Target>& out);

/// For a read, in the order to ask: `self` if it is an owner, then healthy owners, then slow and suspect ones, each
/// with those near `self` first. If `sloppy`, one stand-in for each owner that is down follows. Ask as many as needed,
/// and the next one when one fails.
void choose_readers(const Walk& walk, NodeId self, const Health& health, bool sloppy, std::vector<Target>& out);

/// The best stand-in for `owner` that is not in `asked`; a target without a node if there is none.
Target next_stand_in(const Walk& walk, NodeId owner, const Health& health, const std::vector<NodeId>& asked);

}  // namespace ashlar::tables
