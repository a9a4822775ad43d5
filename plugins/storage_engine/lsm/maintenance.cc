#include "maintenance.h"

#include <algorithm>
#include <utility>

#include "damage.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "maintenance_task.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

constexpr Duration look_at_space_every = seconds(5);  // others fill the disk, too, or take the directory away
constexpr Duration look_in_need_every = seconds(1);
constexpr Duration retry_reads_every = seconds(1);
constexpr Duration look_for_work_every = seconds(60);
constexpr Duration loads_end_after = seconds(30);
constexpr std::size_t files_per_permit = 256;
constexpr std::uint32_t failures_max = 10;  // in a row, a pause of the kernel between them: then writes wait for it

bool due(WallTime last, WallTime now, Duration every) {
    return now < last || last + every <= now;  // the wall clock may jump back
}

/// A read from an earlier snapshot can still meet a discarded block, and marks its file as damaged once more.
bool is_damaged_only_by_hidden_blocks(const Version& version) {
    const auto has_met_block = [](const TablePtr& table) { return table->damaged() && !table->faults().all().empty(); };
    const auto has_any = [&](const auto& level) { return std::ranges::any_of(level, has_met_block); };
    return std::ranges::any_of(version.troubled_levels(), has_any) && bad_blocks_of(version).empty();
}

}  // namespace

Maintenance::Maintenance(State& state, std::unique_ptr<Manifest> manifest)
    : state_(state), manifest_(std::move(manifest)), picker_(state.context.tuning, manifest_->contents().tidied) {
    manifest_number_ = manifest_->number();
    manifest_bytes_ = manifest_->bytes();
    log_begun_ = manifest_->contents().log_begun;
    manifest_floor_ = manifest_->contents().log_floor;
    picker_.set_early_flush(state.was_flushed_at_start);
}

Maintenance::~Maintenance() = default;

std::unique_ptr<Work> Maintenance::next(std::uint64_t budget_bytes, WallTime now) {
    now_ = now;
    was_turned_away_ = busy_;
    if (busy_ || state_.closed || keeps_turn_for_load()) return nullptr;
    was_load_last_ = false;
    if (last_load_ && due(*last_load_, now, loads_end_after)) {
        last_load_.reset();
        look_ = true;
    }
    const bool is_in_need = starving_ || is_missing_some_ || state_.refused_for_room || state_.log_waits ||
                            state_.in_the_way() != nullptr ||
                            state_.space.near(state_.context.tuning.disk_reserve_bytes);
    const bool look_at_space = due(looked_at_space_, now, is_in_need ? look_in_need_every : look_at_space_every);
    if (look_at_space) looked_at_space_ = now;
    const bool look_for_errors = due(looked_for_read_errors_, now, retry_reads_every);
    if (look_for_errors) looked_for_read_errors_ = now;
    if (look_for_errors && is_damaged_only_by_hidden_blocks(*state_.version)) {
        forgive_deleted(*state_.version);
        look_ = true;
    }
    const bool retries_reads = look_for_errors && look_for_read_errors();
    find_old_segments();
    if (std::exchange(has_changed_, false)) drop_spent_range_tombstones();
    note_memtable_age(now);
    // What a directory gets that no start would find helps nobody.
    const bool may_try = !starving_ || look_at_space || (compaction_ != nullptr && compaction_->precedes_flush);
    Task* task = !state_.gone && may_try ? choose(now) : nullptr;
    ObsoleteFiles obsolete = graveyard_.collect();
    if (task == nullptr && obsolete.empty() && !look_at_space && !retries_reads) return nullptr;
    busy_ = true;
    auto slice = std::make_unique<Slice>(*this, task, std::move(obsolete), std::max<std::uint64_t>(budget_bytes, 1));
    // While a sync is under way nobody can say which segments there are.
    if (look_at_space && state_.log != nullptr && !state_.gone) slice->expected_ = expected_files();
    if (retries_reads) slice->to_retry_ = state_.version;
    if (task != nullptr) {
        slice->edit_ = edit_for(*task);
        slice->levels_ = state_.version->levels;
    }
    slice->new_manifest_ = manifest_is_worn();
    return slice;
}

std::uint64_t Maintenance::backlog_percent() const {
    const Tuning& tuning = state_.context.tuning;
    if (starving_ || !worn_.empty() || is_missing_some_ || state_.in_the_way() != nullptr ||
        state_.space.near(tuning.disk_reserve_bytes))
        return 100;
    return std::min<std::uint64_t>(std::max(unflushed_percent(), picker_.backlog_percent(*state_.version)), 100);
}

std::uint64_t Maintenance::slowdown_percent() const {
    const std::uint64_t overload = std::max(unflushed_percent(), picker_.overload_percent(*state_.version));
    return (std::clamp<std::uint64_t>(overload, 50, 100) - 50) * 2;
}

/// At 100, frozen_max memtables are waiting and the active one is full, too, so writes are rejected.
std::uint64_t Maintenance::unflushed_percent() const {
    const Tuning& tuning = state_.context.tuning;
    const std::uint64_t frozen = state_.version->frozen.size();
    if (frozen == 0) return 0;
    return ((frozen - 1) * 100 + state_.active->bytes() * 100 / tuning.memtable_bytes) / tuning.frozen_max;
}

Maintenance::Task* Maintenance::choose(WallTime now) {
    // On a full disk what frees room goes first: a flush would fail before it.
    const bool is_full = starving_ || state_.fullness() == Fullness::full;
    if (is_full && flush_ == nullptr && compaction_ == nullptr && !state_.version->frozen.empty()) {
        start_compaction(picker_.pick_reclaiming(situation(now)), now);
        if (compaction_ != nullptr) compaction_->precedes_flush = true;
    }
    if (compaction_ != nullptr && compaction_->precedes_flush) return compaction_.get();
    if (flush_ == nullptr) start_flush(now);
    if (flush_ == nullptr && compaction_ == nullptr && is_look_due(now)) look_for_work(now);
    return flush_ != nullptr ? flush_.get() : compaction_.get();
}

/// The next compaction is looked for when something has changed, and otherwise once in a while.
bool Maintenance::is_look_due(WallTime now) const {
    return look_ || due(looked_, now, look_for_work_every);
}

void Maintenance::note_permit() {
    if (++permits_since_survey_ * files_per_permit < state_.version->file_count()) return;
    permits_since_survey_ = 0;
    look_ = true;
    picker_.survey();
}

void Maintenance::note_memtable_age(WallTime now) {
    if (state_.applied < state_.active->first()) return;
    const bool is_new = std::exchange(aged_memtable_, state_.active->first()) != state_.active->first();
    active_since_ = is_new ? now : std::min(active_since_, now);
}

Situation Maintenance::situation(WallTime now) {
    const bool is_disk_short = starving_ || state_.fullness() != Fullness::ample;
    const auto& frozen = state_.version->frozen;
    const Sequence unflushed = frozen.empty() ? state_.active->first() : frozen.front()->first();
    return {*state_.version,     permits_that_count(), state_.applied,        unflushed, now,
            state_.space.left(), is_disk_short,        last_load_.has_value()};
}

void Maintenance::look_for_work(WallTime now) {
    look_ = false;
    looked_ = now;
    // A task of nothing still makes an edit. That rewrites a worn manifest, removes retracted files, or names the log
    // segment that followed an idle flush, without which the segment before it cannot be deleted.
    const bool has_unnamed_segment =
        !state_.segments.empty() && log_begun_ < std::min(log_floor(), state_.segments.back().first);
    if (manifest_is_worn() || ((has_unnamed_segment || !retracted_.empty()) && !starving_)) {
        compaction_ = std::make_unique<Task>();
        return;
    }
    if (auto split = split_for_load()) return start_compaction(std::move(split), now);
    const Situation seen = situation(now);
    if (aged_memtable_ != state_.active->first() ||
        !picker_.reclaimer().is_flush_due(seen, *state_.active, active_since_))
        return start_compaction(picker_.pick(seen), now);
    state_.freeze();
    start_flush(now, active_since_);
}

/// Work that is due because time has passed may be due only because the clock is wrong. Unless `trusts_clock` is set,
/// values therefore expire only by a time that the node has confirmed in a permit.
RewritePlan Maintenance::plan_for(WallTime now, bool trusts_clock, std::optional<WallTime> made) {
    RewritePlan plan;
    plan.moment = state_.moment();
    plan.now = trusts_clock ? now : std::min(now, state_.retired.permits.latest());
    plan.made = made.value_or(now);
    plan.permits = permits_that_count();
    return plan;
}

bool Maintenance::rewrites(const RangeTombstone& range_tombstone) const {
    auto has_victim = [&](const Rewrite& rewrite) {
        return std::ranges::any_of(rewrite.plan().memtables,
                                   [&](const MemtablePtr& m) { return m->first() < range_tombstone.sequence; }) ||
               std::ranges::any_of(rewrite.inputs(), [&](const TablePtr& t) { return conceals(range_tombstone, *t); });
    };
    for (const auto* task : {&flush_, &compaction_})
        if (*task != nullptr && (*task)->rewrite != nullptr && has_victim(*(*task)->rewrite)) return true;
    return false;
}

/// No permission counts while a snapshot is older than it.
PurgePermits Maintenance::permits_that_count() {
    if (state_.retired.permits.empty()) return {};
    return state_.retired.permits.given_by(state_.snapshots.oldest());
}

void Maintenance::start_flush(WallTime now, std::optional<WallTime> since) {
    if (state_.version->frozen.empty()) leave_worn_log();
    if (state_.version->frozen.empty()) return;
    flush_ = std::make_unique<Task>();
    flush_->flushed = state_.version->frozen.front();
    RewritePlan plan = plan_for(now, !since, since);
    plan.memtables = {flush_->flushed};
    flush_->rewrite = std::make_unique<Rewrite>(state_.context, std::move(plan));
}

void Maintenance::start_compaction(std::optional<Compaction> found, WallTime now) {
    if (!found) return;
    compaction_ = std::make_unique<Task>();
    if (found->kind == Compaction::Kind::sample) compaction_->sampled = state_.version;
    if (found->kind == Compaction::Kind::merge) {
        RewritePlan plan = plan_for(now, !found->reclaims, found->made);
        plan.tables = found->upper;
        plan.level = found->lower;
        plan.from = found->from;
        plan.to = found->to;
        plan.cut = found->cut;
        plan.output_level = found->output_level;
        compaction_->rewrite = std::make_unique<Rewrite>(state_.context, std::move(plan));
    }
    compaction_->compaction = std::move(found);
}

/// What every edit contains. A retracted file thus leaves no later than the tombstones that would cover its entries.
Edit Maintenance::base_edit() const {
    Edit edit;
    edit.range_tombstones = state_.retired.range_tombstones;
    for (const TablePtr& file : retracted_) edit.removed.push_back(file->facts().number);
    return edit;
}

Edit Maintenance::edit_for(const Task& task) const {
    Edit edit = base_edit();
    if (task.flushed != nullptr) {
        // Up to where the next memtable begins, which counts retirements too.
        const auto& frozen = state_.version->frozen;
        const Memtable& next = frozen.size() > 1 ? *frozen[1] : *state_.active;
        edit.log_floor = next.first_segment();
        edit.flushed = next.first() - 1;
        // The permits of a flushed memtable leave the log with it, so the manifest takes them over.
        edit.permits = state_.retired.permits;
    }
    if (!task.compaction && !state_.segments.empty()) edit.log_begun = state_.segments.back().first;
    if (task.compaction) {
        if (task.compaction->reclaims) edit.tidied = picker_.reclaimer().tidied();
        for (const TablePtr& table : task.compaction->replaced()) {
            edit.removed.push_back(table->facts().number);
            if (task.compaction->kind == Compaction::Kind::move)
                edit.added.emplace_back(task.compaction->output_level, table->facts());
        }
    }
    return edit;
}

/// Lower segments hold nothing that is not in table files.
std::uint64_t Maintenance::log_floor() const {
    const auto& frozen = state_.version->frozen;
    return frozen.empty() ? state_.active->first_segment() : frozen.front()->first_segment();
}

void Maintenance::find_old_segments() {
    if (state_.log == nullptr) return;  // a sync is writing: later
    // The last segment before one the manifest does not know of stays: it holds the link to it.
    std::uint64_t floor = std::min(log_floor(), log_begun_);
    std::uint64_t open = state_.log->segments().empty() ? 0 : state_.log->segments().back().first;
    for (const auto& [number, bytes] : state_.log->segments())
        if (number < floor && number != open) {
            kit::invariant(number < manifest_floor_, "a log segment is deleted only once the manifest has replaced it");
            graveyard_.bury(number);
        }
    state_.log->forget_segments_below(floor);
}

/// A range tombstone whose last victim is gone need not be remembered.
void Maintenance::drop_spent_range_tombstones() {
    if (state_.retired.range_tombstones.empty()) return;
    auto has_victim = [&](const RangeTombstone& h) {
        const auto is_victim = [&](const MemtablePtr& memtable) {
            return memtable->first() < h.sequence && (h.table == TableId{} || memtable->shares().contains(h.table));
        };
        const Version& version = *state_.version;
        if (is_victim(state_.active) || std::ranges::any_of(version.frozen, is_victim)) return true;
        for (std::size_t level = 0; level < level_count; ++level)
            for (const TablePtr& table :
                 h.table == TableId{} ? version.levels[level] : version.candidates(level, h.table, h.tokens))
                if (conceals(h, *table)) return true;
        return false;
    };
    if (std::erase_if(state_.retired.range_tombstones, [&](const RangeTombstone& h) { return !has_victim(h); }) == 0)
        return;
    state_.publish_range_tombstones();
}

void Maintenance::end_turn() {
    busy_ = false;
    manifest_number_ = manifest_->number();
    manifest_bytes_ = manifest_->bytes();
}

/// Takes in an edit that has become durable.
void Maintenance::note_edit(const Edit& edit) {
    if (edit.log_begun) log_begun_ = *edit.log_begun;
    manifest_floor_ = manifest_->contents().log_floor;
    for (TablePtr& file : std::exchange(retracted_, {})) graveyard_.bury(std::move(file));
}

void Maintenance::finished(Slice& slice) {
    end_turn();
    if (slice.free_bytes_) {
        const std::uint64_t seen_before = state_.space.seen;
        state_.see_space(*slice.free_bytes_);
        look_ = look_ || (picker_.lacks_room() && state_.space.seen > seen_before);
        state_.refused_for_room = false;
        if (!state_.space.below(state_.context.tuning.disk_reserve_bytes)) starving_ = false;
    }
    if (slice.expected_.version != nullptr) miss(slice);
    if (slice.to_retry_ != nullptr) is_disk_failing_ = slice.retried_.is_disk_failing;
    if (slice.retried_.has_changed) {
        forgive_deleted(*state_.version);
        look_ = true;
    }
    if (slice.error_) return failed(*slice.task_, *slice.error_, slice.final_);
    if (!slice.complete_) return;
    if (slice.task_->sampled != nullptr) {
        compaction_->compaction->upper.front()->set_sampled_gain(slice.sampled_gain_);
        compaction_.reset();
        return look_again();
    }
    note_edit(slice.edit_);
    install(*slice.task_, std::move(slice.levels_));
}

/// Returns the version with new levels, which a worker thread has built.
Version Maintenance::with_levels(LevelArray levels) {
    Version next = *state_.version;
    for (std::size_t level = 0; level < level_count; ++level)
        if (next.levels[level].list() != levels[level].list()) graveyard_.bury(next.levels[level]);
    next.levels = std::move(levels);
    return next;
}

void Maintenance::install(const Task& task, LevelArray levels) {
    Version next = with_levels(std::move(levels));
    if (task.flushed != nullptr) install_flush(task, next);
    if (task.compaction) {
        if (task.compaction->kind != Compaction::Kind::move)
            for (const TablePtr& table : task.compaction->replaced()) graveyard_.bury(table);
        const auto outputs = task.rewrite ? std::span(task.rewrite->outputs()) : std::span<const TablePtr>();
        picker_.record_installed(*task.compaction, outputs, task.rewrite ? task.rewrite->plan().made : WallTime{0});
        figures_.compactions += 1;
    }
    if (task.rewrite) {
        (task.flushed ? figures_.flushed_bytes : figures_.compacted_bytes) += task.rewrite->output_bytes();
        if (!task.flushed) figures_.read_bytes += task.rewrite->input_bytes();
        figures_.forgotten += task.rewrite->forgotten();
    }
    state_.publish(std::move(next));
    look_again();
    starving_ = false;
    is_wait_told_ = false;
    failures_ = 0;
    last_failure_.clear();
    (task.flushed ? flush_ : compaction_).reset();
}

void Maintenance::install_flush(const Task& task, Version& next) {
    kit::invariant(!next.frozen.empty() && next.frozen.front() == task.flushed, "memtables are flushed oldest first");
    next.frozen.erase(next.frozen.begin());
    graveyard_.bury(task.flushed);
    if (next.frozen.empty()) state_.flush_waits.reset();
    picker_.set_early_flush(false);
    figures_.flushes += 1;
    // It is durable in a table file now, whether its log was ever synced or not.
    const Memtable& oldest = next.frozen.empty() ? *state_.active : *next.frozen.front();
    kit::invariant(manifest_->contents().flushed + 1 == oldest.first(),
                   "every write is either flushed according to the manifest or in a memtable");
    state_.buffer.forget_below(oldest.first_segment());
    state_.synced = std::max(state_.synced, oldest.first() - 1);
    state_.written = std::max(state_.written, state_.synced);
}

/// Whether a rewrite failed for its inputs, which then are left alone, and not for the disk it writes to.
bool Maintenance::failed_for_inputs(const Task& task, const Error& error) {
    if (task.rewrite == nullptr || (error.code != Code::corrupt && error.code != Code::io)) return false;
    std::vector<TablePtr> inputs = task.rewrite->inputs();
    const auto is_faulty = [this](const TablePtr& t) { return t->damaged() || has_read_errors(*state_.version, *t); };
    if (std::ranges::any_of(inputs, is_faulty)) return true;
    if (error.code == Code::io || inputs.empty()) return false;
    // Entries that will not join, in blocks that are whole: leave the files alone rather than lose any.
    for (const TablePtr& table : inputs) table->mark_damaged();
    return true;
}

void Maintenance::failed(const Task& task, const Error& error, bool final) {
    const bool no_room = is_transient(error);
    bool of_input = !final && failed_for_inputs(task, error);
    last_failure_ = kit::text(task.flushed ? "flush" : "compaction", " failed: ", error.detail);
    // It is tried every second until there is room, and said once.
    if (!no_room || !std::exchange(is_wait_told_, true))
        state_.context.log.write(no_room ? LogLevel::warn : LogLevel::error, last_failure_);
    starving_ = starving_ || no_room;
    // What it wrote is thrown away and nothing relies on it, so it may begin anew; only a failed sync leaves doubt.
    if (final && !no_room) state_.close(error);
    const bool is_lasting = no_room || (!of_input && ++failures_ >= failures_max);
    if (is_lasting && task.flushed != nullptr) state_.flush_waits = waiting(error);
    // A read that failed may succeed later: the next look is due in a while.
    look_ = !of_input || std::ranges::any_of(task.rewrite->inputs(), [](const TablePtr& t) { return t->damaged(); });
    (task.flushed ? flush_ : compaction_).reset();
}

}  // namespace ashlar::lsm
