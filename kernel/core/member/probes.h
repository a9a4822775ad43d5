// Tracks the failure detection probes in flight: this node's own, and those that it sends on behalf of other nodes.
//
// A response counts only if it comes from the node that was asked and carries the probe's reference. At most probes_max
// probes are in flight, of which at most relays_max are for other nodes. This class sends nothing. Event loop only.
// Papers: Das et al., "SWIM", 2002, section 3; Dadgar et al., "Lifeguard", 2018 (a helper also reports that it got no
// answer).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "ashlar/types.h"
#include "port/turn.h"
#include "wire/message.h"

namespace ashlar::member {

inline constexpr std::size_t probes_max = 1024;
inline constexpr std::size_t relays_max = 256;

struct Asked {
    NodeId to;  ///< The target itself, or another node (a helper) that probes the target on request.
    NodeId target;
    Instant sent;
    Instant until;  ///< When the probe times out.
    NodeId asker;   ///< If set, the probe is relayed for that node, which knows it as `asker_ref`.
    wire::Ref asker_ref;
    bool said_no = false;  ///< The helper reported that the target did not respond in time.
    bool late = false;     ///< The probe has timed out, but a response still counts as a sign of life.
    bool direct() const { return to == target; }
};

class ProbeTracker {
public:
    explicit ProbeTracker(std::uint64_t first) : next_(first) {}

    /// Registers a probe and returns its reference, or nothing if too many probes are in flight.
    std::optional<wire::Ref> begin(const Asked& asked);
    /// Returns the probe to which `from` has responded, if any, and ends it. If a helper reports that it got no
    /// response, the probe stays open for a late one.
    std::optional<Asked> end(const wire::ProbeResponse& answer, NodeId from);
    /// Returns the probes that have timed out since the last call. Each is remembered for the further time `late`,
    /// because a late response still counts as a sign of life.
    std::vector<Asked> overdue(Instant now, Duration late);
    /// Whether this node has sent the target a direct probe on its own behalf that has not timed out yet.
    bool waits_for(NodeId target) const;
    /// Drops all probes of a node that has restarted.
    void forget(NodeId target);
    /// Returns the time of the next timeout, or port::never if no probe is in flight.
    Instant earliest() const;
    void clear() { asked_.clear(); }

private:
    std::uint64_t next_;
    std::map<std::uint64_t, Asked> asked_;
};

}  // namespace ashlar::member
