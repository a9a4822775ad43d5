// What every node holds of one key, for `ashlar key explain`.
//
// The nodes respond one by one while writes continue, so replicas may differ here and be equal a moment later.
#pragma once

#include <string>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/failure_detector.h"
#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::server {

/// One version, without its value.
struct ExplainedVersion {
    VersionKind kind = VersionKind::value;
    Dot dot;
    std::string writer;  ///< The name of the node that coordinated the write, or empty if it is unknown.
    WallTime wall;
    WallTime expires{0};
    std::uint64_t bytes = 0;  ///< The size of the value.
    std::uint64_t hash = 0;   ///< The kit::hash64 of the value, or 0 for a tombstone.
    RequestId request;
};

struct ExplainedEntry {
    std::uint64_t bytes = 0;  ///< 0 if there is no entry.
    std::uint64_t hash = 0;   ///< The kit::hash64 of the entry. Equal entries have equal bytes.
    std::vector<ExplainedVersion> versions;
    bool truncated = false;  ///< A vector clock was pruned.
    Bytes context;           ///< The entry's kit::CausalContext.
};

/// One node and its response.
struct ExplainedReplica {
    enum class Said : std::uint8_t {
        nothing,  ///< The node has no entry for the key.
        entry,
        failed,       ///< The node responded with `error`.
        unreachable,  ///< The request could not be sent, or the connection broke.
        silent,       ///< The node did not respond in time.
    };
    NodeId node;
    std::string name;
    std::string datacentre;
    std::string rack;
    PeerState state = PeerState::alive;
    std::uint32_t rank = 0;  ///< The position in the preference list, from 1, or 0 if the node is not in it.
    bool owner = false;
    NodeId stands_in_for;  ///< The replica for which this node is currently the fallback node.
    Said said = Said::silent;
    Error error;
    Epoch epoch;  ///< The epoch of the node's ring when it responded.
    ExplainedEntry entry;
    std::vector<NodeId> owes;  ///< The replicas for which the node has a hint of this key.
    // The remaining fields compare the node's entry with the merged entry of all responses.
    std::uint32_t lacks = 0;     ///< The number of merged versions that the node lacks.
    std::uint32_t outdated = 0;  ///< The number of the node's versions that newer ones have replaced.
    bool repaired = false;       ///< A read of all replicas would repair this node.
};

struct Explanation {
    TableId table;
    std::string table_name;
    std::string resolver;
    Token token = 0;
    TokenRange partition;
    Epoch epoch;
    std::uint32_t owners = 0;
    std::vector<ExplainedReplica> replicas;  ///< In the order of the preference list.
    ExplainedEntry joined;                   ///< The merged entry, which a read of all replicas would find.
    bool is_serial = false;
};

}  // namespace ashlar::server
