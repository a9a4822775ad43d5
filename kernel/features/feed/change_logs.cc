#include "features/feed/change_logs.h"

#include <algorithm>

#include "base/work_of.h"
#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

constexpr std::uint64_t segment_bytes_most = 256 * 1024;
/// If limits.feed_bytes is small, the segment size is reduced so that at least this many segments fit.
constexpr std::uint64_t segments_least = 16;
/// These bound the memory of closed segments: those that wait for a slow disk, and those that followers may read next.
constexpr std::size_t segments_unwritten_most = 64, segments_cached_most = 32;
/// Every restart adds a range of record numbers (ChangeLog::Run), even to an idle log. A log that has more of them than
/// this is replaced by an empty one.
constexpr std::size_t log_runs_most = 10'000;

}  // namespace

ChangeLogs::ChangeLogs(LogFiles* files, port::Works& works, const port::Limits& limits, Log& log, Meter& meter,
                       std::uint64_t run_id)
    : files_(files),
      works_(works),
      limits_(limits),
      log_(log),
      run_id_(run_id),
      segment_bytes_(std::min(limits.feed_bytes / segments_least, segment_bytes_most)),
      size_(meter.metric("ashlar_change_log_bytes", "The size of this node's change logs.")),
      evictions_(meter.metric("ashlar_change_log_evictions_total",
                              "Segments of change logs that were dropped before their time, because of "
                              "limits.feed_bytes or a full, slow or failing disk.")) {}

std::uint64_t ChangeLogs::draw() {
    Bytes bytes;
    kit::Writer(bytes).u64(++draws_);
    return kit::hash64(bytes, run_id_);
}

void ChangeLogs::open(const ledger::Agreed& state) {
    for (auto& [table, saved] : files_ != nullptr ? files_->take_recovered() : LogFiles::Logs{}) {
        const bool is_worn = saved.runs.size() >= log_runs_most;
        bytes_ += logs_.emplace(table, Kept{ChangeLog(draw(), std::move(saved)), {}}).first->second.log.bytes();
        if (is_worn) drop_log(table);
    }
    adopt(state, state.epoch());
    keep_within_limits();
}

bool ChangeLogs::follow(const ledger::Agreed& before, const ledger::Agreed& now) {
    std::size_t kept = 0;
    const std::size_t known = logs_.size();
    for (const port::Table& table : now.tables) {
        if (!logs_.contains(table.id)) continue;
        const auto was = std::ranges::find(before.tables, table.id, &port::Table::id);
        if (was == before.tables.end() || was->replication != table.replication)
            drop_log(table.id);
        else if (table.changes.us != 0)
            ++kept;
    }
    adopt(now, before.epoch());
    return kept != known;
}

void ChangeLogs::begin_again(const ledger::Agreed& state) {
    while (!logs_.empty()) drop_log(logs_.begin()->first);
    // The lost records may be from any epoch, even one after the restored metadata's, so the new logs claim to be
    // complete for no epoch.
    adopt(state, Epoch{~std::uint64_t{0}});
}

void ChangeLogs::adopt(const ledger::Agreed& state, Epoch unrecorded_through) {
    std::map<TableId, Duration> wanted;
    for (const port::Table& table : state.tables)
        if (table.changes.us != 0) wanted[table.id] = table.changes;
    for (auto at = logs_.begin(); at != logs_.end();)
        if (const TableId table = (at++)->first; !wanted.contains(table)) drop_log(table);
    for (const auto& [table, retention] : wanted) {
        if (!logs_.contains(table)) logs_.emplace(table, Kept{ChangeLog(draw(), unrecorded_through), {}});
        logs_.at(table).retention = retention;
    }
}

ChangeLog* ChangeLogs::find(TableId table) {
    const auto found = logs_.find(table);
    return found == logs_.end() ? nullptr : &found->second.log;
}

Segment* ChangeLogs::find(SegmentName name) {
    ChangeLog* log = find(name.table);
    Segment* segment = log == nullptr ? nullptr : log->segment_at(name.first);
    return segment != nullptr && segment->first == name.first ? segment : nullptr;
}

void ChangeLogs::record(ChangeLog& log, const EntryKey& key, WallTime now) {
    kit::invariant(!is_sealed_, "no write follows the seal of the change logs");
    bytes_ += log.append(key.token, now, key.key);
    if (log.open_bytes() < segment_bytes_) return;
    log.close_segment();
    unwritten_.push_back({key.table, log.segments().back().first});
    keep_within_limits();
}

void ChangeLogs::drop_oldest(TableId table, ChangeLog& log) {
    const Segment dropped = log.drop_oldest();
    bytes_ -= dropped.bytes;
    if (dropped.has_file) dropped_.push_back({table, dropped.first});
}

void ChangeLogs::drop_through(SegmentName last) {
    for (; find(last) != nullptr; evictions_.add()) drop_oldest(last.table, *find(last.table));
}

void ChangeLogs::drop_log(TableId table) {
    for (ChangeLog& log = *find(table); !log.segments().empty();) drop_oldest(table, log);
    logs_.erase(table);
}

/// Drops segments to meet the size limits. They are taken from the largest log first, so that a busy table cannot evict
/// the history of a quiet one.
void ChangeLogs::keep_within_limits() {
    for (; unwritten_.size() > segments_unwritten_most; unwritten_.pop_front()) drop_through(unwritten_.front());
    for (; bytes_ > limits_.feed_bytes; evictions_.add()) {
        auto& [table, kept] = *std::ranges::max_element(logs_, {}, [](auto& one) { return one.second.log.bytes(); });
        drop_oldest(table, kept.log);
    }
}

void ChangeLogs::drop_expired(WallTime now) {
    for (auto& [table, kept] : logs_) {
        while (!kept.log.segments().empty()) {
            // A timestamp in the future is reset to now, or records from a fast clock would be kept too long.
            WallTime& newest = kept.log.segments().front().newest;
            newest = std::min(newest, now);
            if (now < newest + kept.retention) break;
            drop_oldest(table, kept.log);
        }
    }
}

void ChangeLogs::keep_in_memory(SegmentName name) {
    cached_.push_back(name);
    if (cached_.size() <= segments_cached_most) return;
    if (Segment* oldest = find(cached_.front())) oldest->data.reset();
    cached_.pop_front();
}

void ChangeLogs::load(const port::Turn& turn, TableId table, const Segment& segment, Then then) {
    const auto data = std::make_shared<Bytes>();
    const auto read = [files = files_, table, segment, data]() -> Result<void> {
        auto bytes = files->read(table, segment);
        if (!bytes) return bytes.error();
        *data = std::move(*bytes);
        return {};
    };
    const auto done = [this, name = SegmentName{table, segment.first}, data, then = std::move(then)](
                          const port::Turn& later, const Result<void>& outcome) {
        Segment* loaded = find(name);
        if (loaded == nullptr || loaded->data != nullptr) return then(later);
        if (outcome) {
            loaded->data = data;
            keep_in_memory(name);
        } else {
            log_.write(LogLevel::warn, kit::text("cannot read a change log, so its older records are dropped: ",
                                                 outcome.error().detail));
            drop_through(name);
        }
        then(later);
    };
    works_.start(turn, port::WorkQueue::read, base::work_of(read), done);
}

void ChangeLogs::pump(const port::Turn& turn, bool is_disk_full) {
    if (next_expiry_ <= turn.now.steady) {
        next_expiry_ = turn.now.steady + seconds(1);
        drop_expired(turn.now.wall);
        for (auto& [table, kept] : logs_)
            for (; is_disk_full && !kept.log.segments().empty() && kept.log.segments().front().has_file;
                 evictions_.add())
                drop_oldest(table, kept.log);
        size_.set(static_cast<std::int64_t>(bytes_));
    }
    if (files_ == nullptr || is_working_) return;
    dropped_.empty() ? write_next(turn) : remove_dropped(turn);
}

void ChangeLogs::write_next(const port::Turn& turn) {
    while (!unwritten_.empty() && find(unwritten_.front()) == nullptr) unwritten_.pop_front();
    if (unwritten_.empty()) return;
    const SegmentName name = unwritten_.front();
    unwritten_.pop_front();
    const auto write = [files = files_, name, segment = *find(name)] { return files->write(name.table, segment); };
    const auto done = [this, name](const port::Turn&, const Result<void>& outcome) {
        is_working_ = false;
        if (!outcome && !is_failing_)
            log_.write(LogLevel::warn, kit::text("cannot write a change log, so its older records are dropped: ",
                                                 outcome.error().detail));
        is_failing_ = !outcome;
        if (!outcome) return drop_through(name);
        Segment* written = find(name);
        if (written == nullptr) return dropped_.push_back(name);
        written->has_file = true;
        keep_in_memory(name);
    };
    is_working_ = true;
    works_.start(turn, port::WorkQueue::maintain, base::work_of(write), done);
}

/// Deletes the files of dropped segments. A file that cannot be deleted now is deleted at the next start.
void ChangeLogs::remove_dropped(const port::Turn& turn) {
    const auto remove = [files = files_, names = std::exchange(dropped_, {})] {
        for (const SegmentName& name : names) (void)files->remove(name.table, name.first);
        return Result<void>{};
    };
    is_working_ = true;
    works_.start(turn, port::WorkQueue::maintain, base::work_of(remove),
                 [this](const port::Turn&, const Result<void>&) { is_working_ = false; });
}

void ChangeLogs::seal(const port::Turn& turn, const ledger::State& state, Then then) {
    if (files_ == nullptr || logs_.empty()) return then(turn);
    is_sealed_ = true;
    LogFiles::Logs logs;
    for (auto& [table, kept] : logs_) {
        kept.log.close_segment();
        logs[table] = kept.log.state();
    }
    const auto write = [files = files_, node = state.node, life = state.life(), logs = std::move(logs)] {
        return files->seal(node, life, logs);
    };
    const auto done = [this, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome)
            log_.write(LogLevel::warn, kit::text("cannot save the change logs, so the next start begins new ones: ",
                                                 outcome.error().detail));
        then(later);
    };
    works_.start(turn, port::WorkQueue::ledger, base::work_of(write), done);
}

}  // namespace ashlar::feed
