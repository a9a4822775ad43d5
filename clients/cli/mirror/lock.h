// Lets only one process at a time mirror a share (a token range) of a table, and stores that mirror's progress.
//
// The holder rewrites its record with compare-and-set, so a process that has lost the lock cannot store a position. A
// process takes the lock over when it has seen the record unchanged for a whole lease, so no clocks are compared.
//
// If the target is restored from a copy of its disks, it may have the current record but lack the changes that were
// applied after that record was written. After any interruption, those changes are therefore applied again.
#pragma once

#include <map>

#include "mirror/record.h"

namespace ashlar::cli::mirror {

class Lock {
public:
    /// Called with this mirror's record before the lock is taken. A failure makes acquire() give up.
    using Admit = std::function<Result<Done>(const Record&)>;

    /// `own` names the two tables, the share and the lease. Its `holder` is the name of this process.
    Lock(Link& link, Record own);

    /// Waits until no other process mirrors any key of this token range, takes the lock, and loads the progress. If the
    /// range has no record yet, it inherits the progress of a range that contains it. If the mirror of an overlapping
    /// range has stopped because of possible data loss, this mirror is stopped too.
    Result<Done> acquire(const Admit& admit);
    /// Stores the record if that is due, and fails if the lock was lost. Call this before each write.
    Result<Done> renew();
    /// Like renew(), but makes a single attempt and ignores a transient failure.
    Result<Done> keep_alive();
    /// Stores the record now.
    Result<Done> save();
    /// Stores the record and frees the lock, without retrying for long.
    Result<Done> release();
    bool was_lost() const { return was_lost_; }
    /// While acquire() waits, whether the process that has the lock has just renewed it.
    bool has_live_rival() const { return has_live_rival_; }

    /// Returns this mirror's record. The caller may change its members `progress` and `stop`.
    Record& record() { return own_; }
    /// The feed position to read next, or nothing to begin a snapshot. The stored position changes only in advance().
    const std::optional<std::string>& cursor() const { return cursor_; }
    void restart_at(const std::optional<std::string>& position);
    /// Moves the cursor and the record to `position`. Call this once all earlier changes have been applied.
    void advance(const std::string& position);
    /// Notes that the target is about to change. Call this before each write to the target.
    void note_write() { has_unsaved_writes_ = has_uncovered_writes_ = true; }
    /// Whether the cursor was moved back (rewound) to the last stored position, which happens after a failure at the
    /// target. The current page must then not be counted as applied. end_rewind() clears this flag.
    bool is_rewound() const { return is_rewound_; }
    bool end_rewind() { return std::exchange(is_rewound_, false); }
    Fence fence() const;
    /// The latest time up to which the target has received all of the source's writes, even if it has lost data since.
    /// If the source is itself fed by mirrors, this refers to the writes of the first table in that chain.
    std::optional<Time> recovery_point() const;
    /// Records that the target is in sync up to `time`. `limit` is the source's own recovery point, if it is known.
    void set_synced(Time time, std::optional<Time> limit);
    /// Marks the lag of the mirrors that feed the source as unknown, until the next set_synced().
    void doubt_upstream();
    /// Records that the target may have lost data. This schedules a new snapshot, and the lag is reported as unknown
    /// until that snapshot has ended.
    void doubt_target();

private:
    /// Makes one attempt to store the record. Returns false if the stored record has changed since it was read.
    Result<bool> store(Record& record, bool protects = false);
    /// Stores a record, retrying transient failures. The caller must read the records again to see who has the lock.
    Result<Done> store_persistently(Record& record);
    /// Makes one attempt to store this mirror's record with the given holder. An empty holder frees the lock.
    Result<Done> store_own(const std::string& holder);
    void rewind();
    Result<std::vector<Record>> read_link();
    Record inherit(const std::vector<Record>& records) const;
    Result<Done> adopt(const Record& stored, const std::vector<Record>& records);
    /// Waits briefly for the process that holds the lock, or frees that process's lock if its lease has run out.
    Result<Done> outwait(Record rival);
    void load_synced(const Record& record);
    void show_synced(const Progress& progress, bool is_doubted);

    Link& link_;
    const Record wanted_;
    Record own_;
    std::optional<Time> synced_;
    std::optional<std::string> cursor_;
    /// The state at the last successful write of the record.
    struct Checkpoint {
        Progress progress;
        std::optional<Time> synced;
        std::optional<std::string> cursor;
    } checkpoint_;
    bool has_uncovered_writes_ = false;  ///< The target was written since the last call of set_synced().
    bool covers_new_writes_ = false;  ///< The recovery point has advanced past new writes, but has not been stored yet.
    bool has_unsaved_writes_ = false, is_rewound_ = false;
    /// Set when the cursor is moved back after a failure, so that the record is stored as soon as one page has been
    /// applied. Otherwise frequent failures could keep moving the cursor back to the same position.
    bool saves_next_page_ = false;
    Time renewed_;                    ///< When the last successful write of the record began.
    std::int64_t failures_seen_ = 0;  ///< Link::target_failures() at the last successful write of the record
    /// The generation and sequence number of the last record that was stored successfully. If a later read returns an
    /// older record, the target has lost data.
    std::pair<std::int64_t, std::int64_t> acknowledged_;
    bool is_held_ = false, was_lost_ = false, has_seen_records_ = false, has_gone_back_ = false;
    bool has_live_rival_ = false;
    bool has_news_ = false;     ///< The record has an important change, and should be stored at once.
    bool may_protect_ = false;  ///< No 0.11.0 mirror is running, so the table may be marked as a mirror target.
    /// For each record that another process has locked, its causal context and when that context was first seen.
    std::map<std::string, std::pair<std::string, Time>> seen_;
};

}  // namespace ashlar::cli::mirror
