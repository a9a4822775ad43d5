// Decides which roster entries this node accepts: well-formed ones, of nodes that are compatible with this one.
//
// Nodes whose plugins differ in what is used (common_plugins.h) would place and merge the same data differently, and
// nodes without a common protocol version cannot talk. Such nodes are refused and counted, and the log names the values
// of both sides. Bounded: the refusals of 256 peers are remembered, and the log gets a few lines a minute. Loop only.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "ashlar/host.h"
#include "base/repeats.h"
#include "member/common_plugins.h"
#include "wire/message.h"

namespace ashlar::member {

/// Text from outside, made safe for a log line: control characters become '?'.
std::string printable(View text);

/// Valid heartbeats are below this.
inline constexpr std::uint64_t heartbeat_end = std::uint64_t{1} << 62;

/// Whether all fields are within the sizes that an honest node keeps.
bool well_formed(const wire::RosterEntry& entry);

/// RosterEntry::parts or ::settings without the replicator.
std::string without_replicator(std::string_view parts);
/// Once a plan has chosen the replicator, its members name none: whoever is taken in learns it from the agreed state.
void leave_out_replicator(wire::RosterEntry& self);

/// How `theirs` is incompatible with `ours`, field by field; empty: it is compatible. Another replicator and other
/// settings keep out a node that is in no ring yet, never a member. `used`: the conflict resolvers that tables use.
std::string difference(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used = {});

class CompatibilityCheck {
public:
    CompatibilityCheck(Log& log, Meter& meter);

    enum class Answer { welcome, refused, refused_aloud };
    /// `by_itself`: the node itself sent its entry.
    Answer judge(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, bool by_itself, View cluster,
                 Instant now);
    /// The conflict resolvers that tables use. Nodes are judged anew with their next entry.
    void use(Resolvers used) { used_ = std::move(used); }
    const Resolvers& used() const { return used_; }
    bool refuses(NodeId node) const { return refused_.contains(node); }
    /// Whether a node is refused that has spoken for itself since then.
    bool refuses_since(NodeId node, Instant since) const;
    /// All such nodes, with the reason.
    std::map<NodeId, std::string> refused(Instant since) const;
    /// The newest protocol that both speak, if a refused node is at this address; else the oldest. In an older one it
    /// would not hear how this node differs, and go on sending it requests.
    std::uint8_t protocol_at(View address) const;
    /// The node refused last, and why; empty: none.
    const std::string& newest_refusal() const { return newest_refusal_; }

private:
    Log& log_;
    Meter::Counter& refusals_;
    Meter::Counter& malformed_;
    struct Refusal {
        std::string why, at;
        std::uint8_t protocol = wire::protocol_min;
        Instant heard{std::numeric_limits<std::int64_t>::min()};  ///< when the node last sent its own entry
    };
    std::map<NodeId, Refusal> refused_;
    Resolvers used_;
    std::string newest_refusal_;
    base::Repeats said_;
};

}  // namespace ashlar::member
