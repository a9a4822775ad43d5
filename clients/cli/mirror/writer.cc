#include "mirror/writer.h"

#include <numeric>

#include "kit/copy_id.h"
#include "kit/hash.h"
#include "mirror/difference.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// A key that still differs after this many writes cannot be represented at the target, or is being written by other
/// clients.
constexpr int rounds_max = 10;
constexpr std::size_t shown_key_bytes = 80;

Failure about_key(const Entry& entry, Failure why) {
    why.sentence = "cannot write the key " + preview(entry.key, shown_key_bytes) + ": " + why.sentence;
    return why;
}

/// Returns the request ID for a write to a serial table. Clients may agree with either cluster's clock, so it is dated
/// by the later one, unless that is too far ahead to be right.
std::string copy_id_for(Link& link, Side side) {
    const Time now = link.host.now();
    const std::int64_t own_us = link.clock_at(side, now);
    const std::int64_t later_us = std::max(link.clock_at(Side::source, now), link.clock_at(Side::target, now));
    // What a repair writes to the source is not recent, and applications are using that table.
    const std::int64_t lead_us = side == Side::target ? kit::mirror_lead.us : 0;
    const bool is_credible = later_us + lead_us < own_us + clock_tolerance_us;
    return kit::copy_id(WallTime{(is_credible ? later_us : own_us) + lead_us}, link.host.new_request_id());
}

}  // namespace

Result<Outcomes> write_persistently(Link& link, Lock* lock, std::vector<Entry> entries, WriteCall call) {
    const Side side = lock != nullptr ? Side::target : Side::source;
    Outcomes out(entries.size(), Done{});
    std::vector<std::size_t> places(entries.size());
    std::iota(places.begin(), places.end(), std::size_t{0});
    const std::string request_id = link.host.new_request_id();
    std::optional<Failure> no_space;
    const auto done = link.persist(side, [&]() -> Result<Done> {
        if (auto held = lock != nullptr ? lock->renew() : Done{}; !held) return held;
        if (lock != nullptr) lock->note_write();
        const auto fence = lock != nullptr ? std::optional(lock->fence()) : std::nullopt;
        Table& table = link.table(side);
        const bool is_serial = table.kind == client::TableKind::serial;
        const auto outcomes = (table.*call)(entries, fence, is_serial ? copy_id_for(link, side) : request_id);
        if (!outcomes) return outcomes.failure();
        Result<Done> result = Done{};
        std::vector<Entry> open;
        std::vector<std::size_t> open_places;
        for (std::size_t i = 0; i < entries.size(); ++i) {
            if ((*outcomes)[i]) continue;
            const Failure why = about_key(entries[i], (*outcomes)[i].failure());
            // If the value has expired in transit, the next read of the target shows what is left to do.
            const bool has_expired = why.reason == client::api.REASON_ALREADY_EXPIRED;
            if (why.error_code == client::api.ERROR_NO_SPACE) {
                no_space = why;
            } else if (may_pass(why)) {
                result = (*outcomes)[i];
                open.push_back(std::move(entries[i]));
                open_places.push_back(places[i]);
            } else if (why.error_code == client::api.ERROR_CONFLICT || has_expired) {
                out[places[i]] = why;
            } else {
                return why;
            }
        }
        entries = std::move(open);
        places = std::move(open_places);
        return result;
    });
    if (!done) return done.failure();
    if (no_space) return at_side(side, *no_space);
    return out;
}

Result<std::optional<std::string>> Writer::apply(std::vector<Entry> changes, Removes removes) {
    // Removals come first, because they may make room for the rest.
    std::stable_partition(changes.begin(), changes.end(), [](const Entry& entry) { return entry.values.empty(); });
    for (std::span rest(changes); !rest.empty();) {
        const std::size_t size = std::min(rest.size(), link_.target.batch_max);
        if (auto applied = apply_batch(rest.first(size), removes); !applied || *applied) return applied;
        rest = rest.subspan(size);
    }
    return std::optional<std::string>();
}

Result<std::optional<std::string>> Writer::apply_batch(std::span<Entry> changes, Removes removes) {
    // A target whose clock is ahead hides values that would have to be saved.
    const bool depends_on_clocks = saves || std::ranges::any_of(changes, [](const Entry& entry) {
                                       return entry.values.empty() || has_expiry(entry);
                                   });
    std::vector<Task> tasks;
    for (Entry& change : changes)
        tasks.push_back({&change, removes == Removes::only_explained && change.values.empty() && !has_history(change)});
    Tasks open;
    for (Task& task : tasks) open.push_back(&task);
    Result<Done> refusal = Done{};
    for (int round = 0; !open.empty(); ++round) {
        // Pause before further rounds, because the replica that coordinates the next write may not have received our
        // previous write yet.
        if (round > 2) link_.host.pause(std::int64_t{6} << round);
        if (auto compared = compare(open); !compared) return compared.failure();
        if (auto clocks = link_.check_clocks(); !clocks && depends_on_clocks) return clocks.failure();
        std::erase_if(open, [](const Task* task) { return task->is_done; });
        for (const Task* task : open)
            if (task->is_unexplained && has_lasting_value(task->found, link_.state(Side::target).clock_us))
                return std::optional(task->wanted->key);
        if (open.empty()) break;
        if (round == rounds_max) {
            Failure why = refusal ? about_key(*open.front()->wanted,
                                              failed("it still differs after several writes: check that both tables "
                                                     "have the same conflict resolver"))
                                  : refusal.failure();
            // Report a conflict as transient, because it may come from an expired lease or a slow replica.
            if (why.error_code == client::api.ERROR_CONFLICT) why.error_code = client::api.ERROR_UNAVAILABLE;
            return at_side(Side::target, why);
        }
        if (auto written = write(open, refusal); !written) return written.failure();
        std::erase_if(open, [](const Task* task) { return task->is_done; });
    }
    Status& status = link_.status;
    for (const Task& task : tasks)
        ++(!task.was_different ? status.unchanged : task.wanted->values.empty() ? status.removed : status.written);
    link_.publish();
    return std::optional<std::string>();
}

Result<Done> Writer::compare(const Tasks& tasks) {
    std::vector<std::string> keys;
    for (const Task* task : tasks) keys.push_back(task->wanted->key);
    auto found = link_.read(Side::target, keys);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < tasks.size(); ++i) {
        Task& task = *tasks[i];
        if (fit_to_table(task.wanted->values, link_.target.kind, link_.state(Side::target).clock_us) &&
            !std::exchange(has_dropped_siblings_, true))
            link_.host.remark("(the target table cannot hold siblings, so it gets the most recent one)");
        task.found = std::move((*found)[i]);
        task.is_equal = is_mirrored(task.wanted->values, task.found.values);
        task.is_done = task.is_equal && link_.target.kind != client::TableKind::serial;
        task.was_different = task.was_different || !task.is_equal;
    }
    return Done{};
}

Result<Done> Writer::write(Tasks tasks, Result<Done>& refusal) {
    refusal = Done{};
    const auto equal =
        std::stable_partition(tasks.begin(), tasks.end(), [](const Task* one) { return !one->is_equal; });
    std::vector<Entry> replaced;
    for (const Task* task : std::span(tasks.begin(), saves ? equal : tasks.begin())) {
        const auto is_new = [&](const auto& one) {
            return known_.insert(kit::hash64(one.value, kit::hash64(task->found.key))).second;
        };
        if (std::ranges::count_if(task->found.values, is_new) != 0) replaced.push_back(task->found);
        std::ranges::for_each(task->wanted->values, is_new);
    }
    if (auto saved = link_.host.save(replaced); !saved) return saved;
    if (auto sent = send({tasks.begin(), equal}, &Table::write, refusal); !sent) return sent;
    return send({equal, tasks.end()}, &Table::mark_as_copies, refusal);
}

Result<Done> Writer::send(std::span<Task* const> tasks, WriteCall call, Result<Done>& refusal) {
    if (tasks.empty()) return Done{};
    std::vector<Entry> entries;
    for (const Task* task : tasks)
        entries.emplace_back(*task->wanted).context = context_to_replace(task->found, link_.target.kind);
    const auto outcomes = write_persistently(link_, &lock_, std::move(entries), call);
    if (!outcomes) return outcomes.failure();
    for (std::size_t i = 0; i < tasks.size(); ++i) {
        tasks[i]->is_done = (*outcomes)[i] && (tasks[i]->is_equal || is_simple(tasks[i]->wanted->values));
        if (!(*outcomes)[i]) refusal = (*outcomes)[i];
    }
    return Done{};
}

}  // namespace ashlar::cli::mirror
