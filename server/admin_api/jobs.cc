// The methods about long work: scrub, repair, errands, cancel_errand.
#include <charconv>

#include "server/admin_api/method_kinds.h"
#include "server/inspect/calls.h"

namespace ashlar::server {
namespace {

const char* name_of(AdminJob::Kind kind) {
    return std::array{"scrub", "repair", "verify"}.at(static_cast<std::size_t>(kind));
}

const char* name_of(AdminJob::State state) {
    return std::array{"running", "done", "failed", "cancelled"}.at(static_cast<std::size_t>(state));
}

const char* name_of(Healing healing) {
    return std::array{"kept", "refilling", "refilled", "rewriting", "rewritten"}.at(static_cast<std::size_t>(healing));
}

std::int64_t number(std::uint64_t of) {
    return static_cast<std::int64_t>(of);
}

thrift::ScrubReport described(const ScrubReport& from) {
    thrift::ScrubReport out;
    out.blocks = number(from.blocks);
    out.bytes = number(from.bytes);
    out.bytes_in_all = number(from.bytes_in_all);
    for (const ScrubReport::Bad& one : from.bad) {
        thrift::BadBlock& bad = out.bad.emplace_back();
        bad.file = one.block.file;
        bad.offset = number(one.block.offset);
        bad.detail = one.block.detail;
        bad.healing = name_of(one.healing);
    }
    return out;
}

thrift::RepairReport described(const AdminJob& errand, const std::map<NodeId, std::string>& names) {
    const repair::RepairReport& from = errand.repair;
    thrift::RepairReport out;
    out.partitions = number(from.partitions);
    out.partitions_done = number(from.partitions_done);
    out.partitions_equal = number(from.partitions_equal);
    out.partitions_failed = number(from.partitions_failed);
    out.partitions_elsewhere = number(errand.partitions_elsewhere);
    out.ranges_compared = number(from.ranges_compared);
    out.keys_differing = number(from.keys_differing);
    out.entries_given = number(from.entries_given);
    out.bytes_given = number(from.bytes_given);
    out.entries_fetched = number(from.entries_fetched);
    out.bytes_fetched = number(from.bytes_fetched);
    out.entries_too_large = number(from.entries_too_large);
    out.problem = from.problem;
    std::map<NodeId, std::uint64_t> others = from.differing;
    for (NodeId silent : from.silent) others.try_emplace(silent, 0);
    for (const auto& [node, keys] : others) {
        thrift::ReplicaDifference& other = out.replicas.emplace_back();
        other.node = kit::hex16(node.value);
        if (auto name = names.find(node); name != names.end()) other.name = name->second;
        other.keys = number(keys);
        other.silent = from.silent.contains(node);
    }
    return out;
}

thrift::ErrandReport described(const AdminJob& from, const JobFacts& facts) {
    thrift::ErrandReport out;
    out.errand = number(from.number);
    out.kind = name_of(from.kind);
    out.state = name_of(from.state);
    out.detail = from.error.detail;
    out.began_ms_ago = (facts.now - from.began).us / 1000;
    const Instant until = from.state == AdminJob::State::running ? facts.now : from.ended;
    out.took_ms = (until - from.began).us / 1000;
    if (from.kind == AdminJob::Kind::scrub) {
        out.__set_scrub(described(from.scrub));
        return out;
    }
    out.table = from.table;
    out.first = kit::hex16(from.tokens.first);
    out.last = kit::hex16(from.tokens.last);
    out.datacentre = from.datacentre;
    out.__set_repair(described(from, facts.names));
    return out;
}

/// A token, as 16 hex digits.
Result<void> take_token(std::string_view what, const std::string& from, Token& into) {
    auto [end, error] = std::from_chars(from.data(), from.data() + from.size(), into, 16);
    if (from.size() == 16 && error == std::errc{} && end == from.data() + from.size()) return {};
    return fail(Code::invalid_request, kit::text(what, " '", from, "' is not a token of 16 hex digits"));
}

Result<port::AdminCall> repair_call(const thrift::RepairRequest& asked) {
    Repair out{asked.table, {}, asked.datacentre, asked.as_first, asked.dry_run};
    if (asked.__isset.first)
        if (auto taken = take_token("first", asked.first, out.tokens.first); !taken) return taken.error();
    if (asked.__isset.last)
        if (auto taken = take_token("last", asked.last, out.tokens.last); !taken) return taken.error();
    return port::AdminCall(std::move(out));
}

Result<port::AdminCall> scrub_call(const thrift::ScrubRequest&) {
    return port::AdminCall(Scrub{});
}

Result<port::AdminCall> cancel_call(const thrift::CancelErrandRequest& asked) {
    return port::AdminCall(CancelJob{static_cast<std::uint64_t>(asked.errand)});
}

void tell_job(const JobStarted& job, thrift::ErrandResponse& answer) {
    answer.errand = number(job.number);
}

Result<void> tell_jobs(const Asking& asking, const thrift::ErrandsRequest& asked, thrift::ErrandsResponse& answer) {
    const auto wanted = static_cast<std::uint64_t>(asked.errand);
    const JobFacts facts = asking.node.errands();
    for (const AdminJob& job : facts.errands)
        if (wanted == 0 || job.number == wanted) answer.errands.push_back(described(job, facts));
    if (wanted == 0 || !answer.errands.empty()) return {};
    return fail(Code::not_found, kit::text("this node has no job ", wanted,
                                           ": a node discards old jobs, and discards all jobs when it restarts"));
}

constexpr AskedOfNode scrub_method{"scrub", &Api::scrub, &scrub_call, &tell_job};
constexpr AskedOfNode repair_method{"repair", &Api::repair, &repair_call, &tell_job};
constexpr AskedOfNode cancel_method{"cancel_errand", &Api::cancel_errand, &cancel_call, &tell_job};
constexpr AnsweredHere jobs_method{"errands", &Api::errands, kit::right::status, "view jobs", &tell_jobs};
constexpr const AdminMethod* job_list[] = {&scrub_method, &repair_method, &cancel_method, &jobs_method};

}  // namespace

const AdminMethods job_methods = job_list;

}  // namespace ashlar::server
