// The method explain_key: who holds what of one key.
#include "host/thrift/request_options.h"
#include "kit/context.h"
#include "member/down_verdict.h"
#include "server/admin_api/method_kinds.h"
#include "server/inspect/calls.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

/// The configured name of a node in an explanation.
std::string name_in(const Explanation& all, NodeId node, std::string otherwise) {
    for (const ExplainedReplica& replica : all.replicas)
        if (replica.node == node && !replica.name.empty()) return replica.name;
    return otherwise;
}

thrift::ExplainedVersion described(const ExplainedVersion& from) {
    thrift::ExplainedVersion out;
    out.what = name_of(from.kind);
    char dot[host::dot_text_max];
    out.dot.assign(dot, host::write_dot(from.dot, dot));
    out.writer = from.writer;
    out.written_us = from.wall.us;
    if (from.expires.us != 0) out.__set_expires_us(from.expires.us);
    out.value_bytes = static_cast<std::int64_t>(from.bytes);
    if (from.kind == VersionKind::value) out.value_hash = kit::hex16(from.hash);
    return out;
}

thrift::ExplainedEntry described(const ExplainedEntry& from, const Explanation& all) {
    thrift::ExplainedEntry out;
    out.entry_bytes = static_cast<std::int64_t>(from.bytes);
    if (from.bytes != 0) out.entry_hash = kit::hex16(from.hash);
    out.truncated = from.truncated;
    for (const ExplainedVersion& version : from.versions) out.versions.push_back(described(version));
    auto context = kit::CausalContext::parse(from.context);
    if (!context) return out;
    for (const kit::CausalContext::Seen& seen : context->seen()) {
        thrift::ClockPart& part = out.clock.emplace_back();
        part.node = kit::hex16(seen.actor.node.value);
        part.name = name_in(all, seen.actor.node, "");
        part.incarnation = static_cast<std::int32_t>(seen.actor.incarnation);
        part.base = static_cast<std::int64_t>(seen.base);
        for (std::uint64_t counter : seen.dots) part.dots.push_back(static_cast<std::int64_t>(counter));
    }
    return out;
}

thrift::ExplainedReplica described(const ExplainedReplica& from, const Explanation& all) {
    thrift::ExplainedReplica out;
    out.node = kit::hex16(from.node.value);
    out.name = from.name;
    out.datacentre = from.datacentre;
    out.rack = from.rack;
    out.state = member::name_of(from.state);
    out.rank = static_cast<std::int32_t>(from.rank);
    out.owner = from.owner;
    if (from.stands_in_for.value != 0)
        out.stands_in_for = name_in(all, from.stands_in_for, kit::hex16(from.stands_in_for.value));
    out.said = name_of(from.said);
    out.detail = from.error.detail;
    out.epoch = static_cast<std::int64_t>(from.epoch.value);
    out.entry = described(from.entry, all);
    for (NodeId owner : from.owes) out.owes.push_back(name_in(all, owner, kit::hex16(owner.value)));
    out.lacks = static_cast<std::int32_t>(from.lacks);
    out.outdated = static_cast<std::int32_t>(from.outdated);
    out.repaired = from.repaired;
    return out;
}

Result<port::AdminCall> explain_call(const thrift::ExplainKeyRequest& asked) {
    return port::AdminCall(ExplainKey{asked.table, asked.key});
}

void tell_explained(const Explanation& explanation, thrift::ExplainKeyResponse& answer) {
    answer.table = explanation.table_name;
    answer.resolver = explanation.resolver;
    answer.__set_serial(explanation.is_serial);
    answer.token = kit::hex16(explanation.token);
    answer.partition_first = kit::hex16(explanation.partition.first);
    answer.partition_last = kit::hex16(explanation.partition.last);
    answer.epoch = static_cast<std::int64_t>(explanation.epoch.value);
    answer.owners = static_cast<std::int32_t>(explanation.owners);
    for (const ExplainedReplica& replica : explanation.replicas)
        answer.replicas.push_back(described(replica, explanation));
    answer.joined = described(explanation.joined, explanation);
}

/// A node that takes more than two seconds to report its copy of one key is not healthy.
constexpr AskedOfNode explain_method{"explain_key", &Api::explain_key, &explain_call, &tell_explained, seconds(2)};
constexpr const AdminMethod* explain_list[] = {&explain_method};

}  // namespace

const AdminMethods explain_methods = explain_list;

}  // namespace ashlar::server
