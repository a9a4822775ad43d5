// The messages that nodes exchange on the request transport for `ashlar key explain` and `ashlar node safe-to-stop`.
#pragma once

#include <cstdint>
#include <vector>

#include "wire/module_message.h"
#include "wire/ref.h"

namespace ashlar::server {

/// Asks a node for its stored entry of a key, and whether it holds hints of that key for the replicas in `owners`. The
/// node answers even if its ring epoch differs from the sender's.
struct ExplainRequest {
    wire::Ref ref;
    EntryKey key;
    std::vector<NodeId> owners;
    Duration left{0};
    static const wire::MessageType type;
};
struct ExplainResponse {
    wire::Ref ref;
    wire::Fault fault;
    Epoch epoch;               ///< The epoch of the sender's ring.
    View entry;                ///< Empty if the key has no entry.
    std::vector<NodeId> owes;  ///< The requested replicas for which the sender has a hint.
    static const wire::MessageType type;
};

/// Asks a member whether it can be relied on while another node is stopped.
struct ConditionRequest {
    wire::Ref ref;
    static const wire::MessageType type;
};
struct ConditionResponse {
    wire::Ref ref;
    Epoch epoch;
    std::uint32_t incarnation = 0;
    bool rebuilding = false;
    bool rejects_writes = false;
    bool awaits_hints = false;
    bool stores_hints = false;
    bool damaged = false;               ///< The node has a corrupt block that it cannot repair.
    bool is_volatile = false;           ///< The node's storage engine loses all data when it stops.
    std::vector<NodeId> behind = {};    ///< The nodes that the sender knows to have missed writes.
    std::vector<NodeId> suspects = {};  ///< The members that the sender considers suspect or down.
    bool disk_hangs = false;            ///< The node's test sync did not finish in time.
    static const wire::MessageType type;
};

}  // namespace ashlar::server
