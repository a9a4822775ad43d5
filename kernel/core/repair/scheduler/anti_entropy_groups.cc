// Starts the comparisons of groups of partitions with the same replicas, and handles the results from all replicas.
#include <algorithm>
#include <utility>

#include "repair/scheduler/anti_entropy.h"
#include "repair/scheduler/damaged_replicas.h"

namespace ashlar::repair {
namespace {

/// Returns the partitions of a group in which this node is missing data.
GroupCells incomplete_cells(const tables::MissingRanges& missing, const std::vector<TableId>& tables,
                            const std::vector<TokenRange>& partitions) {
    GroupCells out;
    for (const TableId table : tables)
        for (std::uint32_t number = 0; number < partitions.size(); ++number)
            if (!missing.complete(table, partitions[number])) out.add(table, number);
    return out;
}

}  // namespace

/// Returns the partitions of a group that must still be compared individually, because they have something to repair or
/// purge, or their hashes need a scan.
GroupCells AntiEntropy::not_quiet(const port::Turn& turn, std::uint32_t index) const {
    GroupCells out;
    for (const auto& [place, state] : partitions_.apart()) {
        if (state.group != index) continue;
        const bool is_busy = state.running || state.prioritised || state.differs || state.waiting_tombstones != 0;
        const Keep keep =
            hashing_keep(tools_.members.clocks().confirmed(turn.now), permits_.known(place.first, state.tokens));
        if (is_busy || !tools_.forest.tree(place.first).knows(state.tokens, keep)) out.add(place.first, state.number);
    }
    return out;
}

GroupExchangeRequest AntiEntropy::group_request(const port::Turn& turn, const GroupState& group) const {
    GroupExchangeRequest request;
    request.epoch = epoch_;
    request.group.tables = partitions_.map().replications[group.of.replication].tables;
    request.group.partitions = partitions_.tokens_of(group.of);
    request.group.as_of = tools_.members.clocks().confirmed(turn.now);
    request.table = request.group.tables.front();
    request.token = request.group.partitions.front().first;
    for (const NodeId owner : group.owners)
        if (owner != tools_.members.self().node) request.others.push_back(owner);
    for (const ComparedTable& table : tables_)
        if (table.forgets) request.forgets.insert(table.id);
    return request;
}

wire::GroupResult AntiEntropy::result_of(const GroupState& group) const {
    wire::GroupResult end;
    end.epoch = epoch_;
    end.table = partitions_.map().replications[group.of.replication].tables.front();
    end.token = partitions_.map().ring->claims[group.of.partitions.front()].first;
    return end;
}

void AntiEntropy::begin_group(const port::Turn& turn, std::uint32_t index) {
    GroupState& group = partitions_.groups()[index];
    GroupExchangeRequest request = group_request(turn, group);
    request.group.left_out = not_quiet(turn, index);
    const std::uint64_t name = ++names_;
    RunningGroup& running = running_groups_[name];
    running.group = index;
    running.began = turn.now.steady;
    running.times_marked = tools_.missing.times_marked();
    group.running = true;
    auto exchange = std::make_shared<GroupExchange>(
        tools_, permits_, std::move(request),
        [this, name](const port::Turn& later, const GroupOutcome& outcome) { group_ended(later, name, outcome); });
    running.exchange = exchange;
    exchange->begin(turn);
}

void AntiEntropy::group_ended(const port::Turn& turn, std::uint64_t name, const GroupOutcome& outcome) {
    const auto at = running_groups_.find(name);
    // After a change of the epoch, the groups are different and the compared partitions may have other replicas.
    if (at == running_groups_.end() || epoch_ != ring().epoch) return;
    const RunningGroup running = std::move(at->second);
    running_groups_.erase(at);
    GroupState& group = partitions_.groups()[running.group];
    group.running = false;
    ++so_far_.rounds;
    counters_.rounds.add();
    if (outcome.differing.empty()) ++so_far_.rounds_equal;
    wire::GroupResult end = result_of(group);
    end.proven = outcome.answered;
    partitions_.set_apart(running.group, outcome.differing, true);
    const std::vector<TokenRange> tokens = partitions_.tokens_of(group.of);
    for (const auto& [cell, keys] : outcome.keys)
        if (PartitionState* state = partitions_.find({cell.first, tokens[cell.second].first})) state->keys = keys;
    if (outcome.answered) {
        const bool had_failed = group.failures != 0;
        group.prioritised = group.prioritised && running.began <= group.prioritised_at;
        group.failures = 0;
        group.not_before = turn.now.steady + std::min(PartitionSchedule::priority_pause, interval());
        partitions_.proven(running.group, running.began, epoch_, outcome.left_out, turn.now.steady);
        // The replicas are responding again, so other urgent repairs that involve them can be retried at once.
        if (had_failed) partitions_.returned({group.owners.begin(), group.owners.end()}, turn.now.steady);
        fill_group(turn, running, outcome.left_out);
        end.age = turn.now.steady - running.began;
        end.left_out = outcome.left_out.runs();
    } else {
        partitions_.set_apart(running.group, outcome.left_out, false);
        // A single bad block can fail the whole group, and must not keep this node from fetching everything else.
        if (tools_.missing.any() && has_damaged_replica(tools_.members, group.owners)) {
            const std::vector<TableId>& tables = partitions_.map().replications[group.of.replication].tables;
            partitions_.set_apart(running.group, incomplete_cells(tools_.missing, tables, tokens), false);
        }
        ++so_far_.rounds_failed;
        counters_.failed.add();
        so_far_.problem = outcome.problem;
        const bool is_transient =
            std::ranges::any_of(outcome.silent, [this](NodeId node) { return !down_.contains(node); });
        // A peer that merely has another epoch is retried soon, because the node that is behind catches up quickly.
        const bool soon = is_transient && !outcome.lasting;
        partitions_.failed(group, turn.now.steady, soon ? std::min(interval(), seconds(1)) : interval(), is_transient,
                           outcome.lasting ? retry_pause : catch_up_pause);
        partitions_.led(running.group, turn.now.steady);
    }
    count_led();
    find_unproven_joint();
    send_to_owners(turn, group, end);
    check_at_ = std::min(check_at_, turn.now.steady);
}

/// Stops treating the verified partitions as incomplete here, because this node now has all that any replica held.
void AntiEntropy::fill_group(const port::Turn& turn, const RunningGroup& running, const GroupCells& left_out) {
    if (!tools_.missing.any()) return;
    const GroupState& group = partitions_.groups()[running.group];
    const std::vector<TokenRange> partitions = partitions_.tokens_of(group.of);
    tables::MissingRanges::Filled filled;
    for (const TableId table : partitions_.map().replications[group.of.replication].tables) {
        base::TokenRanges& tokens = filled.emplace_back(table, base::TokenRanges{}).second;
        for (std::uint32_t number = 0; number < partitions.size(); ++number)
            if (!left_out.contains(table, number)) base::add(tokens, partitions[number]);
    }
    tools_.missing.filled(turn, filled, running.times_marked);
    for (const wire::GroupCells& run : left_out.runs()) {
        for (std::uint32_t number = run.first; number <= run.last; ++number) {
            const TokenRange& tokens = partitions[number];
            if (tools_.missing.complete(run.table, tokens)) continue;
            if (PartitionState* state = partitions_.find({run.table, tokens.first}))
                PartitionSchedule::prioritise(*state, turn.now.steady);
        }
    }
}

void AntiEntropy::note_job_proof(const port::Turn& turn, const Running& running, const TokenRange& tokens) {
    const std::uint32_t index = partitions_.group_of(running.table, tokens.first);
    GroupState& group = partitions_.groups()[index];
    if (std::exchange(group.job, running.job->request) != running.job->request) {
        group.job_began = running.began;
        group.job_proven = 0;
    }
    const std::vector<TableId>& tables = partitions_.map().replications[group.of.replication].tables;
    if (++group.job_proven != tables.size() * group.of.partitions.size()) return;
    // The repair job has now verified every partition of the group. Record the group as in sync, except for the
    // partitions that are scheduled individually.
    GroupCells apart;
    for (const auto& [place, state] : partitions_.apart())
        if (state.group == index) apart.add(place.first, state.number);
    partitions_.proven(index, group.job_began, epoch_, apart, turn.now.steady);
    find_unproven_joint();
    wire::GroupResult end = result_of(group);
    end.age = turn.now.steady - group.job_began;
    end.left_out = apart.runs();
    send_to_owners(turn, group, end);
}

void AntiEntropy::hear(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask) {
    if (!stopped_ && epoch_ != ring().epoch) update_schedule(turn);
    responder_.hear(turn, from, ask);
}

void AntiEntropy::hear(const port::Turn& turn, NodeId from, const wire::GroupResult& end) {
    if (stopped_ || !tools_.fence.admit_epoch(turn, from, end.epoch)) return;
    if (epoch_ != ring().epoch) update_schedule(turn);
    const std::uint32_t index = partitions_.group_of(end.table, end.token);
    if (index == PartitionGroups::none || end.age.us < 0) return;
    GroupState& group = partitions_.groups()[index];
    GroupCells left_out;
    if (std::ranges::find(group.owners, from) == group.owners.end()) return;
    if (!left_out.assign(end.left_out, group.of.partitions.size())) return;
    // Count the sender's comparison as an attempt, so that this node does not start its own. A failed comparison counts
    // only if a replica is down, in which case this node would fail too.
    const bool lacks_owner = std::ranges::any_of(group.owners, [this](NodeId owner) { return down_.contains(owner); });
    if (end.proven || lacks_owner) partitions_.led(index, turn.now.steady);
    if (!end.proven) return;
    partitions_.proven(index, Instant{turn.now.steady.us - end.age.us}, end.epoch, left_out, turn.now.steady);
    find_unproven_joint();
}

}  // namespace ashlar::repair
