#include "mirror/writer.h"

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
/// How long a repair waits for a table's quota to notice the keys that have been removed.
constexpr std::chrono::seconds quota_patience(10);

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

Result<Done> write_persistently(Link& link, Lock* lock, std::vector<Write*> open) {
    const Side side = lock != nullptr ? Side::target : Side::source;
    const std::string request_id = link.host.new_request_id();
    const Time began = link.host.now();
    std::optional<Failure> no_space;
    const auto done = link.persist(side, [&]() -> Result<Done> {
        if (auto held = lock != nullptr ? lock->renew() : Done{}; !held) return held;
        if (lock != nullptr) lock->note_write();
        const auto fence = lock != nullptr ? std::optional(lock->fence()) : std::nullopt;
        Table& table = link.table(side);
        const bool is_serial = table.kind == client::TableKind::serial;
        for (Write* write : open) write->outcome = Done{};
        if (auto sent = table.write(open, fence, is_serial ? copy_id_for(link, side) : request_id); !sent) return sent;
        for (Write* write : std::exchange(open, {})) {
            if (write->outcome) continue;
            Failure why = about_key(*write, write->outcome.failure());
            // If the value has expired in transit, the next read of the target shows what is left to do.
            const bool has_expired = why.reason == client::api.REASON_ALREADY_EXPIRED;
            const bool is_full = why.error_code == client::api.ERROR_NO_SPACE;
            const bool is_overloaded = why.error_code == client::api.ERROR_OVERLOADED;
            write->was_overloaded = write->was_overloaded || is_overloaded;
            if (lock == nullptr && (is_overloaded || (is_full && link.host.now() < began + quota_patience))) {
                why.error_code = client::api.ERROR_OVERLOADED;
                why.retry_after_ms = yield_ms;
                open.emplace_back(write)->outcome = why;
            } else if (is_full) {
                no_space = why;
            } else if (may_pass(why)) {
                open.push_back(write);
            } else if (why.error_code != client::api.ERROR_CONFLICT && !has_expired) {
                return why;
            }
        }
        return open.empty() ? Done{} : open.back()->outcome;
    });
    return done && no_space ? at_side(side, *no_space) : done;
}

Result<std::optional<std::string>> Writer::apply(std::vector<Entry> changes, Removes removes) {
    // Removals come first, because they may make room for the rest.
    std::stable_partition(changes.begin(), changes.end(), [](const Entry& entry) { return entry.values.empty(); });
    for (const auto batch : batches_of(std::span(changes), link_.target))
        if (auto applied = apply_batch(batch, removes); !applied || *applied) return applied;
    return std::optional<std::string>();
}

Result<std::optional<std::string>> Writer::apply_batch(std::span<Entry> changes, Removes removes) {
    // A target whose clock is ahead hides values that would have to be saved.
    const bool depends_on_clocks = saves || std::ranges::any_of(changes, [](const Entry& entry) {
                                       return entry.values.empty() || has_expiry(entry);
                                   });
    std::vector<Task> tasks(std::move_iterator(changes.begin()), std::move_iterator(changes.end()));
    Tasks open;
    for (Task& task : tasks) {
        task.is_unexplained = removes == Removes::only_explained && !has_history(task);
        task.must_save = saves || (removes == Removes::saving_unexplained && !has_history(task));
        open.push_back(&task);
    }
    for (int round = 0; !open.empty(); ++round) {
        // Pause before further rounds, because the replica that coordinates the next write may not have received our
        // previous write yet.
        if (round > 2) link_.host.pause(std::int64_t{6} << round);
        if (auto compared = compare(open); !compared) return compared.failure();
        if (auto clocks = link_.check_clocks(); !clocks && depends_on_clocks) return clocks.failure();
        for (const Task* task : open)
            if (task->is_unexplained && has_lasting_value(task->found, link_.state(Side::target).clock_us))
                return std::optional(task->key);
        if (open.empty()) break;
        if (round == rounds_max) {
            const auto refused = std::ranges::find_if(open, [](const Task* task) { return !task->outcome; });
            Failure why = refused != open.end()
                              ? about_key(**refused, (*refused)->outcome.failure())
                              : about_key(*open.front(), failed("it still differs after several writes: check that "
                                                                "both tables have the same conflict resolver"));
            // Report a conflict as transient, because it may come from an expired lease or a slow replica.
            if (why.error_code == client::api.ERROR_CONFLICT) why.error_code = client::api.ERROR_UNAVAILABLE;
            return at_side(Side::target, why);
        }
        if (auto written = write(open); !written) return written.failure();
    }
    Status& status = link_.status;
    for (const Task& task : tasks)
        ++(!task.was_different ? status.unchanged : task.values.empty() ? status.removed : status.written);
    link_.publish();
    return std::optional<std::string>();
}

Result<Done> Writer::compare(Tasks& tasks) {
    std::vector<std::string> keys;
    for (const Task* task : tasks) keys.push_back(task->key);
    auto found = link_.read(Side::target, keys);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < tasks.size(); ++i) {
        Task& task = *tasks[i];
        if (fit_to_table(task.values, link_.target.kind, link_.state(Side::target).clock_us) &&
            !std::exchange(has_dropped_siblings_, true))
            link_.host.remark("(the target table cannot hold siblings, so it gets the most recent one)");
        task.found = std::move((*found)[i]);
        task.context = context_to_replace(task.found, link_.target.kind);
        task.only_marks = is_mirrored(task.values, task.found.values);
        task.was_different = task.was_different || !task.only_marks;
    }
    if (link_.target.kind != client::TableKind::serial) std::erase_if(tasks, std::mem_fn(&Task::only_marks));
    return Done{};
}

Result<Done> Writer::write(Tasks& tasks) {
    std::vector<Entry> replaced;
    for (const Task* task : tasks) {
        if (!task->must_save || task->only_marks) continue;
        const auto is_new = [&](const auto& one) {
            return known_.insert(kit::hash64(one.value, kit::hash64(task->key))).second;
        };
        if (std::ranges::count_if(task->found.values, is_new) != 0) replaced.push_back(task->found);
        std::ranges::for_each(task->values, is_new);
    }
    if (auto saved = link_.host.save(replaced); !saved) return saved;
    if (auto sent = write_persistently(link_, &lock_, {tasks.begin(), tasks.end()}); !sent) return sent;
    std::erase_if(tasks,
                  [](const Task* task) { return task->outcome && (task->only_marks || is_simple(task->values)); });
    return Done{};
}

}  // namespace ashlar::cli::mirror
