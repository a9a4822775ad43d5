// Probes in flight: this node's own, and those it sends on behalf of others.
//
// Only the probed node may answer, with the reference that it was given. Bounded: at most probes_max are in flight,
// relays_max of them for others; further ones are not sent. This class sends nothing itself. Loop only.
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
    NodeId to;  ///< the target itself, or a helper
    NodeId target;
    Instant sent;
    Instant until;  ///< timeout
    NodeId asker;   ///< set: the probe is for this node, which knows it as asker_ref
    wire::Ref asker_ref;
    bool said_no = false;  ///< a helper reported that it got no answer in time
    bool late = false;     ///< timed out; an answer still counts as a sign of life
    bool direct() const { return to == target; }
};

class ProbeTracker {
public:
    explicit ProbeTracker(std::uint64_t first) : next_(first) {}

    /// The reference to send; nothing: too many are in flight.
    std::optional<wire::Ref> begin(const Asked& asked);
    /// The probe that `from` answers, if there is one. It ends here, unless a helper reports that it got no answer: a
    /// late answer may still come.
    std::optional<Asked> end(const wire::ProbeResponse& answer, NodeId from);
    /// The probes that have timed out, each returned once. They are kept for `late` more, since a late answer still
    /// counts.
    std::vector<Asked> overdue(Instant now, Duration late);
    /// Whether a direct probe of this node's own is in flight to the target and has not timed out.
    bool waits_for(NodeId target) const;
    /// Drops the probes of an earlier incarnation.
    void forget(NodeId target);
    /// The next timeout; port::never: none is in flight.
    Instant earliest() const;
    void clear() { asked_.clear(); }

private:
    std::uint64_t next_;
    std::map<std::uint64_t, Asked> asked_;
};

}  // namespace ashlar::member
