#include "repair/scheduler/partition_schedule.h"

#include <algorithm>
#include <set>

namespace ashlar::repair {

namespace {

/// Searching the schedule is expensive, so one search collects up to 64 due comparisons, or 1/64 of the individually
/// compared partitions if that is more.
constexpr std::size_t agenda_least = 64, agenda_part = 64;
/// The pause before a failed priority repair is retried doubles each time, up to this limit.
constexpr Duration retry_most = seconds(300);
constexpr std::uint32_t doublings_most = 12;
/// The limits on partitions and keys when several small partitions are compared together.
constexpr std::size_t together_most = 1024;
constexpr std::uint64_t together_keys = 2000;

/// Orders comparisons by urgency: priority repairs first, then whatever was verified longest ago. Priority repairs are
/// ordered by how long they have waited on this node. Otherwise a partition that other replicas keep verifying would
/// always look recent, and its repair would starve.
bool goes_before(const Comparison& one, const Comparison& other) {
    if (one.prioritised != other.prioritised) return one.prioritised;
    if (one.prioritised && one.not_before != other.not_before) return one.not_before < other.not_before;
    return one.equal_at < other.equal_at;
}

bool has_any(const std::vector<NodeId>& owners, const std::set<NodeId>& nodes) {
    return std::ranges::any_of(owners, [&nodes](NodeId owner) { return nodes.contains(owner); });
}

/// Merges the scheduling state `one` into `all`, keeping the older verification time and the higher priority.
void unite(Comparison& all, const Comparison& one) {
    all.equal_at = std::min(all.equal_at, one.equal_at);
    all.led_at = std::min(all.led_at, one.led_at);
    all.not_before = std::min(all.not_before, one.not_before);
    all.proven = all.proven && one.proven;
    all.proven_in = std::min(all.proven_in, one.proven_in);
    all.failures = std::max(all.failures, one.failures);
    all.prioritised = all.prioritised || one.prioritised;
    all.prioritised_at = std::max(all.prioritised_at, one.prioritised_at);
}

/// Sets new replicas. The partitions become unverified, and the retry backoff is reset since a new replica may respond.
void change_owners(Comparison& state, const std::vector<NodeId>& owners, Instant now) {
    if (state.owners == owners) return;
    state.owners = owners;
    state.proven = false;
    state.not_before = std::min(state.not_before, now);
    state.failures = 0;
}

}  // namespace

void PartitionSchedule::follow(PartitionGroups groups, Instant now) {
    PartitionSchedule before = std::move(*this);
    *this = {};
    map_ = std::move(groups);
    for (const PartitionGroup& group : map_.groups) {
        GroupState& state = groups_.emplace_back();
        state.of = group;
        state.owners = group.owners;
        inherit(state, before, now);
    }
    for (auto& [place, state] : before.apart_) {
        const std::uint32_t group = group_of(place.first, place.second);
        if (group == PartitionGroups::none) continue;
        const std::size_t partition = map_.ring->partition_of(place.second);
        if (map_.ring->range_of(partition) != state.tokens) continue;
        state.group = group;
        state.number = number_of(group, static_cast<std::uint32_t>(partition));
        change_owners(state, groups_[group].owners, now);
        apart_.emplace_hint(apart_.end(), place, std::move(state));
    }
}

/// Derives a group's state from the previous groups of its partitions. A new partition makes the group unverified.
void PartitionSchedule::inherit(GroupState& group, const PartitionSchedule& before, Instant now) const {
    std::set<std::size_t> replications;
    for (const TableId table : map_.replications[group.of.replication].tables)
        if (const auto at = before.map_.by_table.find(table); at != before.map_.by_table.end())
            replications.insert(at->second);
    std::optional<Comparison> known;
    std::set<std::uint32_t> seen;
    bool is_new = replications.empty();
    for (const std::uint32_t partition : group.of.partitions) {
        const TokenRange tokens = map_.ring->range_of(partition);
        for (const std::size_t replication : replications) {
            const std::size_t at = before.map_.ring->partition_of(tokens.first);
            const std::uint32_t from = before.map_.replications[replication].at[at];
            is_new = is_new || from == PartitionGroups::none || before.map_.ring->range_of(at) != tokens;
            // The parts of a split partition keep its last verification time and its priority, but count as unverified.
            if (from != PartitionGroups::none && seen.insert(from).second) {
                Comparison one = before.groups_[from];
                change_owners(one, group.owners, now);
                if (known)
                    unite(*known, one);
                else
                    known = std::move(one);
            }
        }
    }
    Comparison unknown;
    unknown.owners = group.owners;
    unknown.equal_at = unknown.led_at = now;
    if (!known)
        known = std::move(unknown);
    else if (is_new)
        unite(*known, unknown);
    static_cast<Comparison&>(group) = std::move(*known);
    group.running = false;
}

std::vector<TokenRange> PartitionSchedule::tokens_of(const PartitionGroup& group) const {
    std::vector<TokenRange> out;
    for (const std::uint32_t partition : group.partitions) out.push_back(map_.ring->range_of(partition));
    return out;
}

std::uint32_t PartitionSchedule::group_of(TableId table, Token token) const {
    const auto at = map_.by_table.find(table);
    if (at == map_.by_table.end()) return PartitionGroups::none;
    return map_.replications[at->second].at[map_.ring->partition_of(token)];
}

std::uint32_t PartitionSchedule::number_of(std::uint32_t group, std::uint32_t partition) const {
    const std::vector<std::uint32_t>& all = groups_[group].of.partitions;
    return static_cast<std::uint32_t>(std::ranges::lower_bound(all, partition) - all.begin());
}

PartitionState PartitionSchedule::made_of(std::uint32_t group, std::uint32_t partition) const {
    PartitionState out;
    static_cast<Comparison&>(out) = groups_[group];
    out.running = out.prioritised = false;
    out.not_before = Instant{0};
    out.failures = 0;
    out.tokens = map_.ring->range_of(partition);
    out.group = group;
    out.number = number_of(group, partition);
    return out;
}

std::optional<PartitionState> PartitionSchedule::state_of(const Place& place) const {
    if (const auto at = apart_.find(place); at != apart_.end()) return at->second;
    const std::uint32_t group = group_of(place.first, place.second);
    if (group == PartitionGroups::none) return std::nullopt;
    const std::size_t partition = map_.ring->partition_of(place.second);
    if (map_.ring->claims[partition].first != place.second) return std::nullopt;
    return made_of(group, static_cast<std::uint32_t>(partition));
}

PartitionState* PartitionSchedule::set_apart(const Place& place) {
    if (PartitionState* known = find(place)) return known;
    std::optional<PartitionState> state = state_of(place);
    return state ? &apart_.emplace(place, std::move(*state)).first->second : nullptr;
}

void PartitionSchedule::set_apart(std::uint32_t group, const GroupCells& cells, bool differ) {
    const PartitionGroup& of = groups_[group].of;
    for (const wire::GroupCells& run : cells.runs()) {
        for (std::uint32_t i = run.first; i <= run.last; ++i) {
            PartitionState* state = set_apart(Place{run.table, map_.ring->claims[of.partitions[i]].first});
            if (state != nullptr) state->differs = state->differs || differ;
        }
    }
    if (differ) agenda_.clear();
}

void PartitionSchedule::proven(std::uint32_t index, Instant began, Epoch epoch, const GroupCells& left_out,
                               Instant now) {
    GroupState& group = groups_[index];
    set_apart(index, left_out, false);
    equal(group, began);
    group.proven_in = std::max(group.proven_in, epoch);
    led(index, now);
    for (auto at = apart_.begin(); at != apart_.end();) {
        PartitionState& state = at->second;
        const bool is_in = state.group == index && !left_out.contains(at->first.first, state.number);
        if (is_in) {
            equal(state, began);
            state.proven_in = group.proven_in;
            state.differs = false;
        }
        at = is_in && !state.prioritised && !state.running ? apart_.erase(at) : std::next(at);
    }
    agenda_.clear();
}

void PartitionSchedule::led(std::uint32_t group, Instant now) {
    groups_[group].led_at = now;
    for (auto& [place, state] : apart_)
        if (state.group == group) state.led_at = now;
}

PartitionState* PartitionSchedule::find(const Place& place) {
    auto at = apart_.find(place);
    return at == apart_.end() ? nullptr : &at->second;
}

PartitionState* PartitionSchedule::find(TableId table, const TokenRange& tokens) {
    auto at = apart_.upper_bound(Place{table, tokens.first});
    if (at == apart_.begin()) return nullptr;
    --at;
    const TokenRange& held = at->second.tokens;
    return at->first.first == table && held.first <= tokens.first && tokens.last <= held.last ? &at->second : nullptr;
}

void PartitionSchedule::prioritise(Comparison& state, Instant now) {
    if (!state.prioritised) {
        state.not_before = std::min(state.not_before, now + priority_pause);
        state.failures = 0;
    }
    state.prioritised = true;
    state.prioritised_at = now;
}

void PartitionSchedule::prioritise(TableId table, const TokenRange& tokens, Instant now) {
    if (map_.ring == nullptr || map_.ring->claims.empty()) return;
    const std::size_t first = map_.ring->partition_of(tokens.first), last = map_.ring->partition_of(tokens.last);
    if (table.value != 0) {
        for (std::size_t partition = first; partition <= last; ++partition)
            if (PartitionState* state = set_apart(Place{table, map_.ring->claims[partition].first}))
                prioritise(*state, now);
    } else {
        std::set<std::uint32_t> groups;
        for (const PartitionGroups::TablesAlike& alike : map_.replications)
            groups.insert(alike.at.begin() + static_cast<std::ptrdiff_t>(first),
                          alike.at.begin() + static_cast<std::ptrdiff_t>(last) + 1);
        groups.erase(PartitionGroups::none);
        for (const std::uint32_t group : groups) prioritise(groups_[group], now);
        for (auto& [place, state] : apart_)
            if (state.tokens.first <= tokens.last && tokens.first <= state.tokens.last) prioritise(state, now);
    }
    agenda_.clear();
}

void PartitionSchedule::equal(Comparison& state, Instant at) {
    if (state.proven && at < state.equal_at) return;
    state.proven = true;
    state.equal_at = std::max(state.equal_at, at);
}

void PartitionSchedule::failed(Comparison& state, Instant now, Duration interval, bool is_transient,
                               Duration first_pause) {
    Duration pause = interval;
    if (state.prioritised && is_transient) {
        const Duration retry{first_pause.us << std::min(state.failures, doublings_most)};
        pause = std::min({retry, retry_most, interval});
    }
    if (is_transient) ++state.failures;
    state.not_before = now + pause;
}

void PartitionSchedule::returned(const std::set<NodeId>& nodes, Instant now) {
    const auto go_on = [&](Comparison& state) {
        if (!state.prioritised || !has_any(state.owners, nodes)) return;
        state.not_before = std::min(state.not_before, now);
        state.failures = 0;
    };
    std::ranges::for_each(groups_, go_on);
    for (auto& [place, state] : apart_) go_on(state);
    agenda_.clear();
}

bool PartitionSchedule::has_priority_work(Instant now) const {
    const auto could_run = [now](const Comparison& state) {
        return state.prioritised && !state.running && state.not_before <= now;
    };
    return std::ranges::any_of(groups_, could_run) ||
           std::ranges::any_of(apart_, [&](const auto& at) { return could_run(at.second); });
}

std::optional<PartitionSchedule::Next> PartitionSchedule::next(Instant now, Duration interval, bool prioritised_only,
                                                               const Begins& begins) {
    const Wanted wanted = [&](const Comparison& state, bool differs) {
        if (state.running || now < state.not_before) return false;
        const bool is_due = !prioritised_only && (differs || state.equal_at + interval <= now);
        return (state.prioritised || is_due) && begins(state);
    };
    for (int search = 0; search < 2; ++search) {
        while (!agenda_.empty()) {
            const Next next = agenda_.back();
            agenda_.pop_back();
            if (next.is_group() && wanted(groups_[next.group], false)) return next;
            if (next.is_group()) continue;
            const PartitionState* state = find(next.place);
            if (state != nullptr && wanted(*state, state->differs)) return next;
        }
        if (search == 0) look(wanted);
    }
    return std::nullopt;
}

std::vector<PartitionSchedule::Place> PartitionSchedule::alike(
    const Place& first, Instant now, Duration interval,
    const std::function<std::uint64_t(const PartitionState&)>& keys) const {
    std::vector<Place> out;
    const PartitionState& with = apart_.at(first);
    const auto fits = [&](const PartitionState& state) { return !state.has_permit && state.waiting_tombstones == 0; };
    if (!fits(with)) return out;
    std::uint64_t sum = keys(with);
    for (auto at = apart_.lower_bound(Place{first.first, 0}); at != apart_.end() && at->first.first == first.first;
         ++at) {
        const PartitionState& state = at->second;
        if (at->first == first || state.group != with.group || state.running || now < state.not_before || !fits(state))
            continue;
        if (!state.prioritised && !state.differs && now < state.equal_at + interval) continue;
        if (state.prioritised != with.prioritised) continue;
        if (out.size() + 1 == together_most || (sum += keys(state)) > together_keys) break;
        out.push_back(at->first);
    }
    return out;
}

void PartitionSchedule::look(const Wanted& wanted) {
    std::vector<std::pair<const Comparison*, Next>> found;
    for (std::uint32_t group = 0; group < groups_.size(); ++group)
        if (wanted(groups_[group], false)) found.emplace_back(&groups_[group], Next{group, {}});
    for (const auto& [place, state] : apart_)
        if (wanted(state, state.differs)) found.emplace_back(&state, Next{PartitionGroups::none, place});
    const std::size_t most = std::min(found.size(), std::max(agenda_least, apart_.size() / agenda_part));
    const auto end = found.begin() + static_cast<std::ptrdiff_t>(most);
    std::partial_sort(found.begin(), end, found.end(), [](const auto& one, const auto& other) {
        if (goes_before(*one.first, *other.first)) return true;
        if (goes_before(*other.first, *one.first)) return false;
        return std::pair{one.second.group, one.second.place} < std::pair{other.second.group, other.second.place};
    });
    for (auto at = end; at != found.begin();) agenda_.push_back((--at)->second);
}

void PartitionSchedule::report_convergence(Convergence& out, Instant now) const {
    std::vector<Convergence::Table> by_replication(map_.replications.size());
    for (const GroupState& group : groups_) {
        Convergence::Table& all = by_replication[group.of.replication];
        all.partitions += group.of.partitions.size();
        if (!group.proven) all.never_proven += group.of.partitions.size();
        all.oldest = std::max(all.oldest, now - group.equal_at);
    }
    std::map<TableId, Convergence::Table> tables;
    for (const auto& [table, replication] : map_.by_table) {
        if (by_replication[replication].partitions == 0) continue;
        tables[table] = by_replication[replication];
        tables[table].table = table;
    }
    std::set<NodeId> waiting_for;
    for (const auto& [place, state] : apart_) {
        Convergence::Table& table = tables[place.first];
        const bool is_counted = !groups_[state.group].proven;
        if (!state.proven && !is_counted) ++table.never_proven;
        if (state.proven && is_counted) --table.never_proven;
        table.oldest = std::max(table.oldest, now - state.equal_at);
        table.waiting_tombstones += state.waiting_tombstones;
        out.waiting_tombstones += state.waiting_tombstones;
        if (state.waiting_tombstones != 0) waiting_for.insert(state.waiting_for.begin(), state.waiting_for.end());
    }
    for (const auto& [id, table] : tables) {
        out.oldest = std::max(out.oldest, table.oldest);
        out.tables.push_back(table);
    }
    out.waiting_for.assign(waiting_for.begin(), waiting_for.end());
}

std::optional<Instant> PartitionSchedule::in_sync_at(Instant now) const {
    std::optional<Instant> earliest = now;
    const auto consider = [&earliest](const Comparison& state) {
        if (!earliest || state.owners.size() < 2) return;
        earliest = state.proven ? std::optional(std::min(*earliest, state.equal_at)) : std::nullopt;
    };
    for (const GroupState& group : groups_) consider(group);
    for (const auto& [place, state] : apart_) consider(state);
    return earliest;
}

Duration PartitionSchedule::oldest(Instant now) const {
    Instant oldest = now;
    for (const GroupState& group : groups_) oldest = std::min(oldest, group.equal_at);
    for (const auto& [place, state] : apart_) oldest = std::min(oldest, state.equal_at);
    return now - oldest;
}

}  // namespace ashlar::repair
