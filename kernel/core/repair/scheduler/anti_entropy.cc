#include "repair/scheduler/anti_entropy.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

/// How often to check which nodes are up and whether a comparison is due.
constexpr Duration look_pause = seconds(1);
/// If data is known to be missing, the comparisons of all partitions begin within this time, even while client latency
/// is high.
constexpr Duration haste_span = seconds(20);
/// When a partition moves, its first replica verifies that the old and new replicas are in sync. If another replica has
/// heard no result after this time, it verifies the partition itself.
constexpr Duration joint_patience = seconds(3);
/// The limits on concurrent comparisons. With two, one can work while the other waits for a peer. Priority repairs
/// share disk syncs and need little memory, so they get the higher limit unless some node's clients see high latency.
constexpr std::size_t rounds_most = 2, priority_rounds_most = 16;
/// Comparisons are spaced as if this node had at least this many to start per half interval. Otherwise a node with only
/// a few groups of partitions would pause for a long time before it repaired a difference.
constexpr std::size_t led_least = 64;
/// A repair job with more partitions than this combines several partitions in each comparison.
constexpr std::size_t single_jobs_most = 256;

/// Formats a minute of the day, as in "06:05".
std::string clock_text(std::uint16_t minute) {
    const int hours = minute / 60, rest = minute % 60;
    return kit::text(hours / 10, hours % 10, ":", rest / 10, rest % 10);
}

std::vector<ComparedTable> compared_tables(const tables::Catalogue& catalogue) {
    std::vector<ComparedTable> out;
    for (const port::Table& table : catalogue.tables()) {
        const tables::LoadedResolver* resolver = catalogue.resolver(table.resolver);
        if (resolver == nullptr) continue;
        out.push_back(ComparedTable{table.id, resolver->allows_purging()});
    }
    return out;
}

}  // namespace

AntiEntropy::AntiEntropy(const Dependencies& parts, std::uint64_t first_ref)
    : requests_(parts.members, first_ref),
      tools_{parts, requests_, TransferPace(parts.pace),
             parts.meter.metric("ashlar_repair_loaded_bytes_total",
                                "Bytes fetched from other replicas that were written directly to SSTables.")},
      permits_(parts.engine, parts.catalogue, parts.log, parts.limits.tombstone_grace),
      responder_(tools_, permits_, partitions_),
      verifier_(tools_, permits_, first_ref),
      counters_{
          parts.meter.metric("ashlar_repair_rounds_total", "Anti-entropy comparisons of a partition's replicas."),
          parts.meter.metric("ashlar_repair_rounds_failed_total", "Anti-entropy comparisons that did not complete."),
          parts.meter.metric("ashlar_repair_keys_differing_total",
                             "Lower bound on the keys that differed between replicas."),
          parts.meter.metric("ashlar_repair_sent_entries_total", "Entries sent to other replicas by anti-entropy.",
                             "repair_entries_given"),
          parts.meter.metric("ashlar_repair_sent_bytes_total", "Bytes sent to other replicas by anti-entropy.",
                             "repair_bytes_given"),
          parts.meter.metric("ashlar_repair_received_entries_total",
                             "Entries fetched from other replicas by anti-entropy.", "repair_entries_fetched"),
          parts.meter.metric("ashlar_repair_received_bytes_total", "Bytes fetched from other replicas by anti-entropy.",
                             "repair_bytes_fetched")} {}

Duration AntiEntropy::interval() const {
    return Duration{std::max<std::int64_t>(tools_.limits.convergence_target.us / 3, 1)};
}

bool AntiEntropy::is_first(const Comparison& state, View datacentre) const {
    const Ring& ring = this->ring();
    for (const NodeId owner : state.owners) {
        if (owner == tools_.members.self().node) return true;
        const Member* member = ring.member(owner);
        if (!datacentre.empty() && member != nullptr && member->datacentre != datacentre) continue;
        if (tools_.members.state(owner) != PeerState::down) return false;
    }
    return false;
}

bool AntiEntropy::has_others(const Comparison& state, View datacentre) const {
    return std::ranges::any_of(state.owners, [&](NodeId owner) {
        const Member* member = ring().member(owner);
        return owner != tools_.members.self().node &&
               (datacentre.empty() || (member != nullptr && member->datacentre == datacentre));
    });
}

/// The first replica that is up starts the comparisons. In case they keep failing, the second replica also starts one
/// when none has succeeded for one convergence target, the third after twice that time, and so on. A node that is
/// missing data starts all of its comparisons, because the others may spare it (RoundRequest::spares_filling).
bool AntiEntropy::leads(const Comparison& state, Instant now) const {
    if (tools_.missing.any()) return true;
    std::int64_t before = 0;
    for (const NodeId owner : state.owners) {
        if (owner == tools_.members.self().node) break;
        if (tools_.members.state(owner) != PeerState::down) ++before;
    }
    return before == 0 || now - state.led_at > Duration{tools_.limits.convergence_target.us * before};
}

void AntiEntropy::prioritise(const port::Turn& turn, TableId table, const TokenRange& tokens) {
    partitions_.prioritise(table, tokens, turn.now.steady);
    check_at_ = turn.now.steady;
}

/// Adapts the schedule to a new epoch.
void AntiEntropy::update_schedule(const port::Turn& turn) {
    const Ring& ring = this->ring();
    const bool moves = tools_.catalogue.topology().moves();
    const bool moved = moves || compared_moving_ || !ring::same_layout(*compared_, ring);
    compared_moving_ = moves;
    const Epoch earlier = std::exchange(epoch_, ring.epoch);
    tables_ = compared_tables(tools_.catalogue);
    std::vector<TableId> tables;
    for (const ComparedTable& table : tables_) tables.push_back(table.id);
    watch_key_groups();
    if (moved) tools_.forest.divide(tools_.catalogue.topology().cuts());
    // Abandon the running group comparisons, because peers accept them only from a node at the same epoch.
    for (auto& [name, running] : running_groups_) running.exchange->stop();
    running_groups_.clear();
    partitions_.follow(partition_groups(tools_.catalogue, tables), turn.now.steady);
    // Stop the comparisons of partitions whose replicas or rebalancing stage have changed. Peers would reject them.
    for (auto& [name, running] : running_) {
        for (const TokenRange& tokens : running.partitions) {
            if (holds_still(running, tokens)) continue;
            running.round->stop();
            if (PartitionState* state = partitions_.find(running.table, tokens)) state->running = false;
        }
    }
    // Comparisons of the former replicas say nothing about the new ones, so discard them if the ring has changed.
    if (moved) {
        proofs_.clear();
        awaited_.clear();
    }
    compared_ = tools_.catalogue.ring();
    std::ranges::sort(tables);
    std::erase_if(proofs_, [&](const auto& proofs) { return !std::ranges::binary_search(tables, proofs.first); });
    count_led();
    find_unproven_joint();
    for (const GroupState& group : partitions_.groups())
        if (group.of.is_joint && group.of.term > earlier) joint_at_ = turn.now.steady;
    prioritise_joint(turn);
    check_at_ = turn.now.steady;
    look_at_ = turn.now.steady;  // This node may have become a replica of ranges whose data it lacks.
}

void AntiEntropy::watch_key_groups() {
    std::set<TableId> grouped;
    for (const ComparedTable& table : tables_)
        if (const auto* served = tools_.catalogue.find(table.id); served != nullptr && served->separator)
            grouped.insert(table.id);
    const std::uint64_t keys_for_bytes = tools_.limits.group_bytes_warn / tools_.limits.entry_bytes;
    tools_.forest.watch(std::move(grouped), static_cast<std::uint32_t>(std::min<std::uint64_t>(
                                                tools_.limits.group_keys_warn, keys_for_bytes)));
}

bool AntiEntropy::holds_still(const Running& running, const TokenRange& tokens) const {
    const std::uint32_t group = partitions_.group_of(running.table, tokens.first);
    return group != PartitionGroups::none && running.term == tools_.catalogue.term(tokens) &&
           running.owners == partitions_.groups()[group].owners;
}

void AntiEntropy::find_unproven_joint() {
    std::set<PartitionSchedule::Place> places;
    std::set<std::uint32_t> groups;
    if (tools_.catalogue.topology().moves()) {
        const std::vector<GroupState>& all = partitions_.groups();
        for (std::uint32_t group = 0; group < all.size(); ++group)
            if (all[group].of.is_joint && all[group].proven_in < all[group].of.term) groups.insert(group);
        for (const auto& [place, state] : partitions_.apart())
            if (all[state.group].of.is_joint && state.proven_in < tools_.catalogue.term(state.tokens))
                places.insert(place);
    }
    unproven_joint_ = std::move(places);
    unproven_joint_groups_ = std::move(groups);
}

/// Gives priority to the partitions in handover, because their writes need a quorum of both the old and the new
/// replicas until those are verified in sync. Normally the first replica compares them.
void AntiEntropy::prioritise_joint(const port::Turn& turn) {
    const bool waits_long = turn.now.steady - joint_at_ >= joint_patience;
    const auto compare = [&](Comparison& state) {
        if (!state.prioritised && (waits_long || is_first(state, {})))
            PartitionSchedule::prioritise(state, turn.now.steady);
    };
    for (const std::uint32_t group : unproven_joint_groups_) compare(partitions_.groups()[group]);
    for (const PartitionSchedule::Place& place : unproven_joint_)
        compare(kit::existing(partitions_.find(place), "the partition is scheduled"));
    partitions_.changed();
}

Epoch AntiEntropy::joint_proven() const {
    // After a ring change, report nothing as verified until the schedule has been updated for the new epoch.
    return epoch_ == ring().epoch && unproven_joint_.empty() && unproven_joint_groups_.empty() ? epoch_ : Epoch{};
}

void AntiEntropy::note_proof(const PartitionSchedule::Place& place, PartitionState& state, Epoch term) {
    state.proven_in = std::max(state.proven_in, term);
    if (state.proven_in >= tools_.catalogue.term(state.tokens)) unproven_joint_.erase(place);
}

void AntiEntropy::pump(const port::Turn& turn) {
    if (stopped_) return;
    pumped_at_ = turn.now;
    requests_.pump(turn);
    if (epoch_ != ring().epoch) update_schedule(turn);
    if (look_at_ <= turn.now.steady) {
        look_at_ = turn.now.steady + look_pause;
        check_at_ = std::min(check_at_, turn.now.steady);
        oldest_ = partitions_.oldest(turn.now.steady);
        tools_.forest.share_transition_memory();
        update_down_members(turn.now.steady);
        prioritise_missed(turn);
        prioritise_missing(turn);
        prioritise_past(turn);
        if (!unproven_joint_.empty() || !unproven_joint_groups_.empty()) prioritise_joint(turn);
        has_priority_work_ = partitions_.has_priority_work(turn.now.steady);
    }
    group_watch_.pump(turn, interval(), tools_.limits.repair_window);
    verifier_.pump(turn);
    begin_rounds(turn);
    survey_.pump(turn);
}

Instant AntiEntropy::due() const {
    if (stopped_) return port::never;
    Instant due = std::min({requests_.due(), look_at_, group_watch_.due(), verifier_.due(), survey_.due()});
    if (running() < most_rounds()) due = std::min(due, check_at_);
    return due;
}

void AntiEntropy::count_led() {
    led_ = static_cast<std::size_t>(
        std::ranges::count_if(partitions_.groups(), [this](const auto& group) { return is_first(group, {}); }) +
        std::ranges::count_if(partitions_.apart(), [this](const auto& at) { return is_first(at.second, {}); }));
}

/// Gives priority to the ranges whose data this node lacks. Whole groups of partitions are compared first, because a
/// single such comparison finishes with all the tables that have no data in those ranges.
void AntiEntropy::prioritise_missing(const port::Turn& turn) {
    if (!tools_.missing.any()) return;
    const base::TokenRanges gaps = tools_.missing.tokens();
    for (GroupState& group : partitions_.groups()) {
        const bool lacks = std::ranges::any_of(group.of.partitions, [&](std::uint32_t partition) {
            return base::holds_any(gaps, partitions_.map().ring->range_of(partition));
        });
        if (lacks) PartitionSchedule::prioritise(group, turn.now.steady);
    }
    for (const auto& [place, state] : partitions_.apart())
        if (!tools_.missing.complete(place.first, state.tokens))
            PartitionSchedule::prioritise(kit::existing(partitions_.find(place), "the partition is scheduled"),
                                          turn.now.steady);
    partitions_.changed();
}

/// Notes which members are down, and resumes the comparisons that were waiting for a member that is back.
void AntiEntropy::update_down_members(Instant now) {
    std::set<NodeId> down;
    busiest_milli_ = 0;
    for (const Member& member : ring().members) {
        if (tools_.members.state(member.node) == PeerState::down) down.insert(member.node);
        const wire::RosterEntry* entry = tools_.members.entry(member.node);
        if (entry != nullptr) busiest_milli_ = std::max(busiest_milli_, entry->load_milli);
    }
    std::set<NodeId> returned;
    std::set_difference(down_.begin(), down_.end(), down.begin(), down.end(), std::inserter(returned, returned.end()));
    const bool changed = down != down_;
    down_ = std::move(down);
    if (changed) count_led();
    if (tools_.catalogue.topology().moves()) find_unproven_joint();
    if (!returned.empty()) partitions_.returned(returned, now);
}

void AntiEntropy::prioritise_missed(const port::Turn& turn) {
    const Instant promised{turn.now.steady.us - tools_.limits.convergence_target.us};
    const bool member = ring().member(tools_.members.self().node) != nullptr;
    for (const auto& [table, token] : tools_.missed.missed()) {
        partitions_.prioritise(table, TokenRange{token, token}, turn.now.steady);
        // Only replicas are told when a partition has been repaired. A former replica therefore drops its record of
        // missed writes after the convergence target, by which time the replicas should have compared the partition.
        if (member && !partitions_.is_held(table, token))
            tools_.missed.forget_missed(table, TokenRange{token, token}, promised);
    }
}

void AntiEntropy::prioritise_past(const port::Turn& turn) {
    for (const auto& [table, token] : tools_.past.pick_due(turn.now.steady))
        partitions_.prioritise(table, TokenRange{token, token}, turn.now.steady);
}

/// Returns the pause between two comparisons. They are spread over half an interval, because all partitions of a new
/// cluster are due at once and would otherwise stay in step. Priority repairs are delayed only to protect clients.
Duration AntiEntropy::even_pause() const {
    const auto spread = [](Duration span, std::size_t rounds) {
        return Duration{span.us / static_cast<std::int64_t>(std::max<std::size_t>(rounds, 1))};
    };
    if (!has_priority_work_) return spread(Duration{interval().us / 2}, std::max(led_, led_least));
    const bool is_busy = tools_.members.self().load_milli > base::Pace::busy_milli;
    const std::size_t all = partitions_.groups().size() + partitions_.apart().size();
    const Duration longest = spread(std::min(haste_span, interval()), std::max(all, led_least));
    return is_busy ? longest : std::min(priority_pause_, longest);
}

std::size_t AntiEntropy::most_rounds() const {
    if (!has_priority_work_) return rounds_most;
    const std::uint32_t load = std::min(busiest_milli_, base::Pace::busy_milli);
    return priority_rounds_most - (priority_rounds_most - rounds_most) * load / base::Pace::busy_milli;
}

void AntiEntropy::begin_rounds(const port::Turn& turn) {
    while (running() < most_rounds()) {
        if (auto job = jobs_.next(turn.now.steady)) {
            begin(turn, job->place, &*job);
            continue;
        }
        check_at_ = std::max(check_at_, begun_at_ + even_pause());
        if (turn.now.steady < check_at_) return;
        const bool prioritised_only = !tools_.limits.repair_window.covers(turn.now.wall);
        const auto next = partitions_.next(turn.now.steady, interval(), prioritised_only, [&](const Comparison& state) {
            return state.prioritised || leads(state, turn.now.steady);
        });
        if (!next) {
            check_at_ = look_at_;
            return;
        }
        begun_at_ = turn.now.steady;
        priority_pause_ = has_priority_work_ ? tools_.transfers.pause_after_round(turn.now.steady) : Duration{0};
        if (next->is_group())
            begin_group(turn, next->group);
        else
            begin(turn, next->place, nullptr);
    }
}

Result<std::uint64_t> AntiEntropy::request(const port::Turn& turn, const RepairRequest& request, JobDone then) {
    if (stopped_) return fail(Code::closed, "this node is stopping");
    if (epoch_ != ring().epoch) update_schedule(turn);
    const bool known = request.table.value == 0 || std::ranges::count(tables_, request.table, &ComparedTable::id) != 0;
    if (!known) return fail(Code::not_found, kit::text("there is no table ", request.table.value));
    const Member* self = ring().member(tools_.members.self().node);
    const bool here = request.datacentre.empty() || (self != nullptr && self->datacentre == request.datacentre);
    std::vector<Job> jobs;
    for (const GroupState& group : partitions_.groups()) {
        if (!here || !has_others(group, request.datacentre)) continue;
        if (request.as_first && !is_first(group, request.datacentre)) continue;
        for (const TokenRange& tokens : partitions_.tokens_of(group.of)) {
            const TokenRange part{std::max(tokens.first, request.tokens.first),
                                  std::min(tokens.last, request.tokens.last)};
            if (part.last < part.first) continue;
            for (const TableId table : partitions_.map().replications[group.of.replication].tables)
                if (request.table.value == 0 || table == request.table)
                    jobs.push_back(Job{0, {table, tokens.first}, {part}, request.datacentre, request.dry_run});
        }
    }
    std::ranges::sort(jobs, {}, &Job::place);
    return jobs_.open(turn, joined(std::move(jobs)), std::move(then));
}

/// Combines a table's partitions that have the same replicas into one comparison, because with many tables most are
/// empty or in sync. A partition with a tombstone purge cutoff stays separate, since its hashes depend on that cutoff.
std::vector<Job> AntiEntropy::joined(std::vector<Job> jobs) const {
    if (jobs.size() <= single_jobs_most) return jobs;
    std::vector<Job> out;
    std::map<std::pair<TableId, std::uint32_t>, std::size_t> last;  // For each table and group, an index in `out`.
    for (Job& job : jobs) {
        const std::uint32_t group = partitions_.group_of(job.place.first, job.place.second);
        const bool is_whole = partitions_.state_of(job.place)->tokens == job.tokens.front();
        if (!is_whole || permits_.known(job.place.first, job.tokens.front()).us != 0) {
            out.push_back(std::move(job));
            continue;
        }
        const auto [at, is_new] = last.try_emplace({job.place.first, group}, out.size());
        if (is_new)
            out.push_back(std::move(job));
        else
            out[at->second].tokens.push_back(job.tokens.front());
    }
    return out;
}

Convergence AntiEntropy::convergence() const {
    Convergence out = so_far_;
    partitions_.report_convergence(out, pumped_at_.steady);
    if (out.waiting_tombstones == 0) return out;
    // Members that are down delay every purge, so list them even if this node does not start the comparisons.
    for (const Member& member : ring().members)
        if (tools_.members.state(member.node) == PeerState::down) out.waiting_for.push_back(member.node);
    std::sort(out.waiting_for.begin(), out.waiting_for.end());
    out.waiting_for.erase(std::unique(out.waiting_for.begin(), out.waiting_for.end()), out.waiting_for.end());
    return out;
}

std::string AntiEntropy::problem() const {
    if (oldest_ <= tools_.limits.convergence_target) return {};
    const port::DayWindow& window = tools_.limits.repair_window;
    // A closed repair window is reported instead of any earlier failure, because no comparison starts until it opens.
    const std::string why = window.covers(pumped_at_.wall)
                                ? so_far_.problem
                                : kit::text("repair.window is closed until ", clock_text(window.from_minute), " UTC");
    if (why.empty()) return {};
    return kit::text("some replicas have not been verified in sync for ", oldest_.us / 1'000'000, " s: ", why);
}

void AntiEntropy::send_to_owners(const port::Turn& turn, const Comparison& state, const wire::Message& end) const {
    for (const NodeId owner : state.owners)
        if (owner != tools_.members.self().node)
            (void)turn.effects.send(tools_.members.peer(owner, port::Channel::background), port::Channel::background,
                                    end);
}

void AntiEntropy::stop(const port::Turn& turn) {
    stopped_ = true;
    survey_.stop();
    responder_.close();
    for (auto& [name, running] : running_groups_) running.exchange->stop();
    for (auto& [name, running] : running_) running.round->stop();
    requests_.stop();
    jobs_.close(turn);
}

}  // namespace ashlar::repair
