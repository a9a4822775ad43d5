#include "repair/scheduler/repair_jobs.h"

#include <utility>

#include "kit/text.h"

namespace ashlar::repair {
namespace {

/// Enough tries for the members to agree on a ring, unless they cannot.
constexpr unsigned job_tries_most = 20;
constexpr Duration job_pause = milliseconds(500);

}  // namespace

RepairReport& RepairReport::operator+=(const RepairReport& other) {
    partitions += other.partitions;
    partitions_done += other.partitions_done;
    partitions_equal += other.partitions_equal;
    partitions_failed += other.partitions_failed;
    ranges_compared += other.ranges_compared;
    keys_differing += other.keys_differing;
    entries_given += other.entries_given;
    bytes_given += other.bytes_given;
    entries_fetched += other.entries_fetched;
    bytes_fetched += other.bytes_fetched;
    entries_too_large += other.entries_too_large;
    for (const auto& [node, keys] : other.differing) differing[node] += keys;
    silent.insert(other.silent.begin(), other.silent.end());
    if (!other.problem.empty()) problem = other.problem;
    return *this;
}

Result<std::uint64_t> RepairJobs::open(const port::Turn& turn, std::vector<Job> jobs, JobDone then) {
    if (open_.size() >= open_most)
        return fail(Code::overloaded, kit::text(open_.size(), " repairs are already running on this node"));
    const std::uint64_t name = ++names_;
    Open& open = open_[name];
    for (Job& job : jobs) {
        open.report.partitions += job.tokens.size();
        job.request = name;
        open.left.push_back(std::move(job));
    }
    open.then = std::move(then);
    end_if_done(turn, name);
    return name;
}

std::optional<Job> RepairJobs::next(Instant now) {
    for (auto& [name, open] : open_) {
        if (open.under_way || open.left.empty() || now < open.left.front().not_before) continue;
        Job job = std::move(open.left.front());
        open.left.pop_front();
        open.under_way = true;
        return job;
    }
    return std::nullopt;
}

bool RepairJobs::again(Job job, Instant now) {
    auto at = open_.find(job.request);
    if (at == open_.end() || at->second.cancelled || ++job.tries >= job_tries_most) return false;
    job.not_before = now + job_pause;
    at->second.left.push_front(std::move(job));
    at->second.under_way = false;
    return true;
}

void RepairJobs::split(const Job& job) {
    auto at = open_.find(job.request);
    if (at == open_.end() || at->second.cancelled) return;
    for (const TokenRange& tokens : job.tokens) {
        Job one = job;
        one.place.second = tokens.first;
        one.tokens = {tokens};
        at->second.left.push_front(std::move(one));
    }
    at->second.under_way = false;
}

void RepairJobs::done(const port::Turn& turn, const Job& job, bool answered, std::size_t equal,
                      const RepairReport& tally) {
    auto at = open_.find(job.request);
    if (at == open_.end()) return;
    RepairReport& report = at->second.report;
    report += tally;
    report.partitions_done += job.tokens.size();
    report.partitions_equal += equal;
    if (!answered) report.partitions_failed += job.tokens.size();
    at->second.under_way = false;
    end_if_done(turn, job.request);
}

std::optional<RepairReport> RepairJobs::progress(std::uint64_t request) const {
    auto at = open_.find(request);
    return at == open_.end() ? std::nullopt : std::optional(at->second.report);
}

void RepairJobs::cancel(const port::Turn& turn, std::uint64_t request) {
    auto at = open_.find(request);
    if (at == open_.end()) return;
    at->second.left.clear();
    at->second.cancelled = true;
    end_if_done(turn, request);
}

void RepairJobs::end_if_done(const port::Turn& turn, std::uint64_t request) {
    auto at = open_.find(request);
    if (at->second.under_way || !at->second.left.empty()) return;
    const Open open = std::move(at->second);
    open_.erase(at);
    open.then(turn, open.report);
}

void RepairJobs::close(const port::Turn& turn) {
    for (auto& [name, one] : std::exchange(open_, {})) one.then(turn, fail(Code::closed, "this node is stopping"));
}

}  // namespace ashlar::repair
