#include "server/console/key_json.h"

#include <algorithm>
#include <boost/json.hpp>

#include "host/os/clocks.h"
#include "kit/text.h"
#include "member/down_verdict.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;
using Replica = ExplainedReplica;

std::string name_in(const Explanation& explanation, NodeId node) {
    const auto found = std::ranges::find(explanation.replicas, node, &Replica::node);
    return found == explanation.replicas.end() || found->name.empty() ? kit::hex16(node.value) : found->name;
}

bool has(const Replica& replica, const ExplainedVersion& version) {
    return std::ranges::any_of(replica.entry.versions, [&](const auto& own) { return own.dot == version.dot; });
}

json::object version_json(const ExplainedVersion& version, const Explanation& explanation,
                          const std::vector<FoundValue>& values) {
    json::object out{{"what", server::name_of(version.kind)},
                     {"value_bytes", version.bytes},
                     {"writer", version.writer.empty() ? kit::hex16(version.dot.actor.node.value) : version.writer},
                     {"written", host::iso_text(version.wall)},
                     {"dot", kit::text(kit::hex16(version.dot.actor.node.value), ":", version.dot.actor.incarnation,
                                       ":", version.dot.counter)}};
    const auto value = std::ranges::find(values, version.hash, &FoundValue::hash);
    if (version.kind == VersionKind::value && value != values.end()) out["value"] = value->begin;
    json::array held_by;
    for (const Replica& replica : explanation.replicas)
        if (has(replica, version)) held_by.emplace_back(replica.name);
    out["held_by"] = std::move(held_by);
    return out;
}

json::object replica_json(const Replica& replica, const Explanation& explanation) {
    json::array owes;
    for (const NodeId owner : replica.owes) owes.emplace_back(name_in(explanation, owner));
    json::object out{{"name", replica.name},
                     {"rank", replica.rank},
                     {"owner", replica.owner},
                     {"state", member::name_of(replica.state)},
                     {"said", server::name_of(replica.said)},
                     {"lacks", replica.lacks},
                     {"outdated", replica.outdated},
                     {"owes", std::move(owes)}};
    if (replica.stands_in_for.value != 0) out["stands_in_for"] = name_in(explanation, replica.stands_in_for);
    return out;
}

}  // namespace

json::object key_json(const Explanation& explanation, const std::string& key, const std::vector<FoundValue>& values) {
    json::array versions, replicas;
    for (const ExplainedVersion& version : explanation.joined.versions)
        versions.push_back(version_json(version, explanation, values));
    for (const Replica& replica : explanation.replicas)
        // Omit fallback nodes that hold nothing for this key.
        if (replica.owner || replica.said == Replica::Said::entry || !replica.owes.empty())
            replicas.push_back(replica_json(replica, explanation));
    return {{"table", explanation.table_name},
            {"key", key},
            {"resolver", explanation.resolver},
            {"token", kit::hex16(explanation.token)},
            {"partition_first", kit::hex16(explanation.partition.first)},
            {"partition_last", kit::hex16(explanation.partition.last)},
            {"owners", explanation.owners},
            {"versions", std::move(versions)},
            {"replicas", std::move(replicas)}};
}

}  // namespace ashlar::server
