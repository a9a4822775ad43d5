// Starts the comparisons (rounds) of individual partitions, and handles the results from all replicas.
#include <algorithm>
#include <utility>

#include "kit/invariant.h"
#include "repair/scheduler/anti_entropy.h"
#include "repair/scheduler/damaged_replicas.h"

namespace ashlar::repair {
namespace {

constexpr std::size_t missing_parts_most = 64;

/// Returns the first few parts of a partition that this node is missing.
base::TokenRanges missing_parts(const tables::MissingRanges& missing, TableId table, const TokenRange& partition) {
    base::TokenRanges out;
    for (const ledger::Gap& gap : missing.gaps())
        if (gap.concerns(table)) out = base::united(out, base::common(gap.tokens, {partition}));
    std::erase_if(out, [&](const TokenRange& part) { return missing.complete(table, part); });
    out.resize(std::min(out.size(), missing_parts_most));
    return out;
}

}  // namespace

bool AntiEntropy::allows_purge(TableId table) const {
    return std::ranges::any_of(tables_, [table](const ComparedTable& one) { return one.id == table && one.forgets; });
}

RoundRequest AntiEntropy::round_request(const port::Turn& turn, TableId table, std::vector<TokenRange> partitions,
                                        const PartitionState& state, const Job* job) const {
    RoundRequest request;
    request.table = table;
    request.partitions = std::move(partitions);
    request.epoch = tools_.catalogue.term(request.partitions.front());
    request.keep = Keep{tools_.members.clocks().confirmed(turn.now), permits_.known(table, request.partitions.front())};
    request.dry_run = job != nullptr && job->dry_run;
    request.spares_filling = job == nullptr;
    const Ring& ring = this->ring();
    for (const NodeId owner : state.owners) {
        const Member* member = ring.member(owner);
        const bool wanted =
            job == nullptr || job->datacentre.empty() || (member != nullptr && member->datacentre == job->datacentre);
        if (owner != tools_.members.self().node && wanted) request.others.push_back(owner);
    }
    if (job != nullptr || !allows_purge(table)) return request;
    request.asks_all = std::ranges::any_of(request.partitions, [this, table](const TokenRange& tokens) {
        return tools_.past.wants_proof({table, tokens.first});
    });
    request.needs_survey = !request.asks_all && survey_.is_in_use();
    if (request.needs_survey) return request;
    for (const Member& member : ring.members)
        if (std::find(state.owners.begin(), state.owners.end(), member.node) == state.owners.end())
            request.non_owners.push_back(member.node);
    return request;
}

/// Returns this partition together with the small partitions that are also due and can be compared along with it.
std::vector<TokenRange> AntiEntropy::partitions_with(Instant now, const PartitionSchedule::Place& place) const {
    std::vector<TokenRange> out{partitions_.apart().at(place).tokens};
    const Epoch term = tools_.catalogue.term(out.front());
    const BucketTree& tree = tools_.forest.tree(place.first);
    const auto keys = [&tree](const PartitionState& state) {
        return std::max<std::uint64_t>(state.keys, tree.keys_about(state.tokens));
    };
    for (const PartitionSchedule::Place& other : partitions_.alike(place, now, interval(), keys)) {
        const TokenRange& tokens = partitions_.apart().at(other).tokens;
        const bool has_permit =
            permits_.known(place.first, tokens).us != 0 || permits_.known(place.first, out.front()).us != 0;
        if (!has_permit && tools_.catalogue.term(tokens) == term) out.push_back(tokens);
    }
    std::ranges::sort(out);
    return out;
}

void AntiEntropy::begin(const port::Turn& turn, const PartitionSchedule::Place& place, const Job* job) {
    // A repair job also compares partitions that are normally compared with their group.
    const std::optional<PartitionState> state = partitions_.state_of(place);
    if (!state) {
        RepairReport tally;
        const bool dropped = std::ranges::count(tables_, place.first, &ComparedTable::id) == 0;
        tally.problem = dropped ? "the table has been dropped" : "this node no longer owns the partition";
        if (job != nullptr) jobs_.done(turn, *job, false, 0, tally);
        return;
    }
    // A damaged replica keeps its bad blocks until this node is complete (repair/bad_block_repair.h), and comparisons
    // that include them fail. This node therefore compares one partition at a time, and only what it is missing.
    const bool avoids_damage =
        job == nullptr && tools_.missing.any() && has_damaged_replica(tools_.members, state->owners);
    base::TokenRanges parts;
    if (avoids_damage) parts = missing_parts(tools_.missing, place.first, state->tokens);
    std::vector<TokenRange> partitions = job != nullptr ? job->tokens : std::vector{state->tokens};
    if (job == nullptr && !avoids_damage) partitions = partitions_with(turn.now.steady, place);
    if (parts == partitions) parts.clear();
    RoundRequest request = round_request(turn, place.first, std::move(partitions), *state, job);
    const std::uint64_t name = ++names_;
    Running& running = running_[name];
    running.table = place.first;
    running.partitions = request.partitions;
    running.term = request.epoch;
    running.owners = state->owners;
    running.members = ring().members.size();
    running.began = turn.now.steady;
    running.times_marked = tools_.missing.times_marked();
    running.allows_purge = allows_purge(place.first);
    running.asks_all = request.asks_all;
    running.needs_survey = request.needs_survey;
    running.surveyed_clock = awaited_.clock(turn.now.steady);
    running.survey_generation = awaited_.generation();
    if (job != nullptr) running.job = *job;
    running.whole = (job == nullptr || job->tokens.size() > 1 || job->tokens.front() == state->tokens) &&
                    request.others.size() + 1 == state->owners.size() && !request.dry_run && parts.empty();
    if (job == nullptr)
        for (const TokenRange& tokens : running.partitions)
            kit::existing(partitions_.find(place.first, tokens), "the partition is scheduled").running = true;
    if (!parts.empty()) {
        request.partitions = parts;
        request.non_owners.clear();
    }
    // A comparison of parts proves nothing about the partition, so all that it can do is complete those parts.
    const auto fill_parts = [this, parts](const port::Turn& later, const Running& done, const RoundResult& outcome) {
        PartitionState* partition = partitions_.find(done.table, done.partitions.front());
        if (partition == nullptr || epoch_ != ring().epoch || !holds_still(done, partition->tokens)) return;
        if (!outcome.has_all) return put_off(later.now.steady, *partition, outcome);
        partition->not_before = later.now.steady + std::min(PartitionSchedule::priority_pause, interval());
        tools_.missing.filled(later, {{done.table, parts}}, done.times_marked);
    };
    auto round = std::make_shared<SyncRound>(
        tools_, request,
        [this, name, fill_parts, is_partial = !parts.empty()](const port::Turn& later, const RoundResult& outcome) {
            if (is_partial && running_.contains(name)) fill_parts(later, running_.at(name), outcome);
            ended(later, name, outcome);
        });
    running.round = round;
    round->begin(turn);
}

void AntiEntropy::ended(const port::Turn& turn, std::uint64_t name, const RoundResult& outcome) {
    auto at = running_.find(name);
    if (at == running_.end()) return;
    const Running running = std::move(at->second);
    running_.erase(at);
    count(outcome, running.partitions.size());
    for (std::size_t partition = 0; partition < running.partitions.size(); ++partition)
        ended(turn, running, partition, outcome);
    if (!running.job) return;
    if (outcome.newer_permit.us != 0 && running.job->tokens.size() > 1) return jobs_.split(*running.job);
    const bool is_transient = !outcome.answered && !outcome.lasting && outcome.tally.entries_too_large == 0;
    if (is_transient && jobs_.again(*running.job, turn.now.steady)) return;
    jobs_.done(turn, *running.job, outcome.answered, outcome.equal, outcome.tally);
}

void AntiEntropy::ended(const port::Turn& turn, const Running& running, std::size_t partition,
                        const RoundResult& outcome) {
    const TokenRange& tokens = running.partitions[partition];
    const bool is_alone = running.partitions.size() == 1;
    PartitionState* state = partitions_.find(running.table, tokens);
    if (outcome.newer_permit.us != 0) {
        // A peer has a newer purge cutoff. If the comparison covered several partitions, each is retried on its own.
        if (is_alone) permits_.adopt(turn, running.table, tokens, outcome.newer_permit);
        if (state != nullptr) state->has_permit = true;
    }
    // If the ring has just changed, the schedule has not been updated yet. The partition must still be marked as idle,
    // or the schedule would wait for ever for this comparison to end.
    const bool is_known = epoch_ == ring().epoch;
    const bool still = is_known && holds_still(running, tokens);
    if (state != nullptr && !running.job && (still || !is_known)) state->running = false;
    if (!still || !running.whole) return;
    std::optional<PartitionState> of_group;
    if (state == nullptr && (of_group = partitions_.state_of({running.table, tokens.first}))) state = &*of_group;
    if (state == nullptr) return;
    state->waiting_tombstones = is_alone ? outcome.tombstones : 0;
    if (partition < outcome.tombstones_in.size()) state->waiting_tombstones = outcome.tombstones_in[partition];
    conclude(turn, running, *state, outcome);
    if (running.job && outcome.answered) note_job_proof(turn, running, tokens);
}

void AntiEntropy::conclude(const port::Turn& turn, const Running& running, PartitionState& state,
                           const RoundResult& outcome) {
    state.waiting_for.assign(outcome.withheld_by.begin(), outcome.withheld_by.end());
    state.led_at = turn.now.steady;
    wire::SyncResult end;
    end.epoch = running.term;
    end.table = running.table;
    end.tokens = state.tokens;
    end.proven = outcome.answered;
    if (!outcome.answered) {
        if (outcome.has_all) tools_.missing.filled(turn, {{running.table, {state.tokens}}}, running.times_marked);
        send_to_owners(turn, state, end);
        return put_off(turn.now.steady, state, outcome);
    }
    const TokenRange& tokens = state.tokens;
    const TableId table = running.table;
    partitions_.equal(state, running.began);
    note_proof({table, tokens.first}, state, running.term);
    // Keep the priority if it was requested after the comparison began, which may then have missed the difference.
    state.prioritised = state.prioritised && running.began <= state.prioritised_at;
    // The replicas are responding again, so their other priority repairs can be retried at once.
    if (state.failures != 0) partitions_.returned({state.owners.begin(), state.owners.end()}, turn.now.steady);
    state.failures = 0;
    state.differs = false;
    state.not_before = turn.now.steady + std::min(PartitionSchedule::priority_pause, interval());
    if (running.needs_survey)
        await_survey(turn, running, state, outcome);
    else
        record_proofs(turn, running, outcome);
    const PurgeProofs& proofs = proofs_of(table);
    const WallTime permit = proofs.permit(tokens, turn.now.steady);
    kit::invariant(permit <= proofs.permit_limit(turn.now.steady),
                   "a purge permit never exceeds what was verified a grace period ago");
    if (state.waiting_tombstones != 0) tools_.catalogue.want_purge(table, permit);
    if (permit.us > 0) permits_.adopt(turn, table, tokens, permit);
    end.age = turn.now.steady - running.began;
    end.forget_before = permits_.known(table, tokens);
    send_to_owners(turn, state, end);
    tools_.missed.forget_missed(table, tokens, running.began);
    tools_.missing.filled(turn, {{table, {tokens}}}, running.times_marked);
    // The replicas are in sync and no other member has data here, so old writer IDs may leave the vector clocks.
    if (running.asks_all && outcome.withheld_by.empty() && !tools_.catalogue.topology().moves())
        tools_.past.note_proof({table, tokens.first}, running.began);
}

void AntiEntropy::record_proofs(const port::Turn& turn, const Running& running, const RoundResult& outcome) {
    if (!running.allows_purge) return;
    // A repair job contacts only the replicas, so it cannot allow a purge if other members might hold a deleted value.
    if (running.job && running.owners.size() < running.members) return;
    if (!outcome.proven.empty())
        kit::invariant(outcome.members_without_hints >= running.members,
                       "a purge is proven only with the confirmation of every member");
    for (const auto& [piece, clock] : outcome.proven) prove(turn, {running.table, piece, clock});
}

void AntiEntropy::await_survey(const port::Turn& turn, const Running& running, PartitionState& state,
                               const RoundResult& outcome) {
    if (state.waiting_tombstones == 0) return;
    for (NodeId node : awaited_.withheld_by(turn.now.steady)) state.waiting_for.push_back(node);
    std::vector<AwaitedProofs::Proof> proofs;
    if (running.surveyed_clock && running.survey_generation == awaited_.generation())
        for (const auto& [piece, clock] : outcome.proven)
            if (state.tokens.holds(piece.first))
                proofs.push_back({running.table, piece, std::min(clock, *running.surveyed_clock)});
    awaited_.await(turn, proofs);
}

PurgeProofs& AntiEntropy::proofs_of(TableId table) {
    return proofs_.try_emplace(table, tools_.limits.tombstone_grace).first->second;
}

void AntiEntropy::prove(const port::Turn& turn, const AwaitedProofs::Proof& proof) {
    // Ignore a result whose time is far in the future, because the clock may have been set back during the comparison.
    if (proof.clock > turn.now.wall + tools_.limits.tombstone_grace + tools_.limits.clock_skew) return;
    const WallTime floor{proof.clock.us - tools_.limits.tombstone_grace.us};
    proofs_of(proof.table).prove(proof.tokens, floor, turn.now.steady);
    tools_.catalogue.note_purge_proof(floor);
}

void AntiEntropy::put_off(Instant now, PartitionState& state, const RoundResult& outcome) {
    const std::set<NodeId>& silent = outcome.tally.silent;
    const bool has_spared = outcome.has_all;
    const bool is_transient =
        has_spared || std::ranges::any_of(silent, [this](NodeId node) { return !down_.contains(node); });
    partitions_.failed(state, now, interval(), is_transient,
                       outcome.lasting || has_spared ? retry_pause : catch_up_pause);
    if (outcome.newer_permit.us != 0) state.not_before = now + std::min(PartitionSchedule::priority_pause, interval());
}

void AntiEntropy::hear(const port::Turn& turn, NodeId from, const wire::SyncResult& end) {
    if (stopped_) return;
    if (!tools_.fence.admit(turn, from, end.epoch, end.table, end.tokens)) return;
    const PartitionSchedule::Place place{end.table, end.tokens.first};
    PartitionState* state = partitions_.find(place);
    std::optional<PartitionState> of_group;
    if (state == nullptr && (of_group = partitions_.state_of(place))) state = &*of_group;
    if (state == nullptr || state->tokens != end.tokens || end.age.us < 0) return;
    // Only a replica can have run the comparison, so results and purge cutoffs from other nodes are ignored.
    if (std::find(state->owners.begin(), state->owners.end(), from) == state->owners.end()) return;
    // Do not take over the comparisons from the sender if it succeeded, or if it failed because a replica is down.
    const bool lacks_owner = std::ranges::any_of(state->owners, [this](NodeId owner) { return down_.contains(owner); });
    if (end.proven || lacks_owner) state->led_at = turn.now.steady;
    const Asked asked = std::exchange(state->asked[from], {});
    if (!end.proven) return;
    partitions_.equal(*state, Instant{turn.now.steady.us - end.age.us});
    note_proof(place, *state, end.epoch);
    // The comparison has repaired the writes that replicas missed before it began, so forget those. Its start is
    // estimated on the early side, as the arrival of its first request minus its duration.
    if (asked.at.us != 0) tools_.missed.forget_missed(end.table, end.tokens, Instant{asked.at.us - end.age.us});
    if (end.forget_before.us > 0) permits_.adopt(turn, end.table, end.tokens, end.forget_before);
}

void AntiEntropy::count(const RoundResult& outcome, std::size_t partitions) {
    ++so_far_.rounds;
    counters_.rounds.add();
    if (outcome.equal == partitions) ++so_far_.rounds_equal;
    if (!outcome.answered) so_far_.problem = outcome.tally.problem;
    if (!outcome.has_all) {
        ++so_far_.rounds_failed;
        counters_.failed.add();
    }
    const RepairReport& tally = outcome.tally;
    so_far_.entries_given += tally.entries_given;
    so_far_.bytes_given += tally.bytes_given;
    so_far_.entries_fetched += tally.entries_fetched;
    so_far_.bytes_fetched += tally.bytes_fetched;
    counters_.differing.add(static_cast<std::int64_t>(tally.keys_differing));
    counters_.given.add(static_cast<std::int64_t>(tally.entries_given));
    counters_.given_bytes.add(static_cast<std::int64_t>(tally.bytes_given));
    counters_.fetched.add(static_cast<std::int64_t>(tally.entries_fetched));
    counters_.fetched_bytes.add(static_cast<std::int64_t>(tally.bytes_fetched));
    if (tally.entries_too_large != 0) tools_.log.write(LogLevel::error, "replicas still differ: " + tally.problem);
}

}  // namespace ashlar::repair
