// Decides which gossip entries this node accepts. An entry must be well formed and describe a compatible node.
//
// Nodes that use different plugins (common_plugins.h) would place and merge the same data differently, and nodes
// without a common protocol version cannot communicate. Such nodes are refused and counted, and the log shows the
// values of both sides. At most 256 refusals are remembered, and only a few are logged per minute. Event loop only.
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

/// Makes untrusted text safe for a log line by replacing control characters with '?'.
std::string printable(View text);

/// Every valid heartbeat is below this limit.
inline constexpr std::uint64_t heartbeat_end = std::uint64_t{1} << 62;

/// Whether all fields of a gossip entry are within the limits that a correct node observes.
bool well_formed(const wire::RosterEntry& entry);

/// Removes the replicator from a node's gossiped list of plugins or of plugin settings.
std::string without_replicator(std::string_view parts);
/// Removes the replicator from this node's gossip entry. Once an operator has changed the replicator, members stop
/// requiring it in a joining node's configuration, and only name it as `chosen`, so that its settings are compared.
void leave_out_replicator(wire::RosterEntry& self, const std::string& chosen);

/// Describes how `theirs` is incompatible with `ours`, or returns an empty string. A different replicator or different
/// settings exclude only a node that is not in a ring yet, never a member. `used` lists the conflict resolvers of the
/// tables.
std::string difference(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used = {});

class CompatibilityCheck {
public:
    CompatibilityCheck(Log& log, Meter& meter);

    enum class Answer { welcome, refused, refused_aloud };
    /// Decides whether to accept `theirs`. `by_itself` means that the entry came directly from the node that it
    /// describes.
    Answer judge(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, bool by_itself, View cluster,
                 Instant now);
    /// Sets the conflict resolvers that tables use. Each node is checked against them when it next gossips.
    void use(Resolvers used) { used_ = std::move(used); }
    const Resolvers& used() const { return used_; }
    bool refuses(NodeId node) const { return refused_.contains(node); }
    /// Whether `node` is refused as incompatible, and has contacted this node directly since the time `since`.
    bool refuses_since(NodeId node, Instant since) const;
    /// Returns the incompatible nodes that have contacted this node directly since `since`, each with the reason.
    std::map<NodeId, std::string> refused(Instant since) const;
    /// Describes the most recent refusal. The text is empty if there has been none.
    const std::string& newest_refusal() const { return newest_refusal_; }
    const std::string& newest_refused_name() const { return newest_refused_name_; }

private:
    Log& log_;
    Meter::Counter& refusals_;
    Meter::Counter& malformed_;
    struct Refusal {
        std::string why;
        Instant heard{std::numeric_limits<std::int64_t>::min()};  ///< When the node last gossiped to this one.
    };
    std::map<NodeId, Refusal> refused_;
    Resolvers used_;
    std::string newest_refusal_, newest_refused_name_;
    base::Repeats said_;
};

}  // namespace ashlar::member
