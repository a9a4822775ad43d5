// Lets one process at a time mirror the keys of a share, and stores its progress.
//
// The holder rewrites its record with compare-and-set, so a process that has lost the lock cannot store a position. A
// process takes the lock over when it has seen the record unchanged for a whole lease, so no clocks are compared.
//
// A target that is restored from a copy of its disks also gets an earlier record, unless the copy is newer than the
// last write of the record. After any interruption, the changes since that write are therefore applied again.
#pragma once

#include <map>

#include "mirror/record.h"

namespace ashlar::cli::mirror {

class Lock {
public:
    /// Decides, before the lock is taken, whether to go on with the record that this process would have.
    using Admit = std::function<Result<Done>(const Record&)>;

    /// `own` describes the link, the share and the lease. Its holder is the name of this process.
    Lock(Link& link, Record own);

    /// Waits until no other process mirrors any key of the share, takes the lock, and loads the progress. A new share
    /// inherits the progress of one that contains it, and the stop of any that it overlaps.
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

    /// The caller may change the record's progress and its stop.
    Record& record() { return own_; }
    /// Where the feed is read next, or nothing for a snapshot. The record keeps its position until a page is applied.
    const std::optional<std::string>& cursor() const { return cursor_; }
    void restart_at(const std::optional<std::string>& position);
    /// Call this when all changes before the position are applied.
    void advance(const std::string& position);
    /// Call this before each write to the target.
    void note_write() { has_unsaved_writes_ = has_uncovered_writes_ = true; }
    /// Whether the cursor has been moved back since the last end_rewind(). The current page must then not count as
    /// applied.
    bool is_rewound() const { return is_rewound_; }
    bool end_rewind() { return std::exchange(is_rewound_, false); }
    Fence fence() const;
    /// When the target last had all that the source had, even if it has lost data since.
    std::optional<Time> synced() const { return synced_; }
    /// Like synced(), but relative to the first source in a chain of mirrors.
    std::optional<Time> recovery_point() const;
    /// `limit` is the recovery point that the source itself had before `time`, if any.
    void set_synced(Time time, std::optional<Time> limit);
    /// Makes the lag unknown until the next call of set_synced().
    void doubt_upstream();
    /// Makes the lag unknown until a new snapshot has ended.
    void doubt_target();

private:
    /// Makes one attempt to store the record. Returns false if the stored record has changed since it was read.
    Result<bool> store(Record& record, bool protects = false);
    /// Retries transient failures. The caller reads the records again to learn the outcome.
    Result<Done> store_persistently(Record& record);
    /// One attempt to rewrite the record of this process with this holder.
    Result<Done> store_own(const std::string& holder);
    bool is_due();
    void rewind();
    Result<std::vector<Record>> read_link();
    Record inherit(const std::vector<Record>& records) const;
    Result<Done> adopt(const Record& stored, const std::vector<Record>& records);
    /// Pauses, or frees the rival's lock if its lease is over.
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
    bool has_uncovered_writes_ = false;  ///< There have been writes since the last recovery point.
    bool covers_new_writes_ = false;     ///< The recovery point covers writes that the stored one does not.
    bool has_unsaved_writes_ = false, is_rewound_ = false;
    /// Saves the record after the next page, or frequent interruptions could undo all progress.
    bool saves_next_page_ = false;
    Time renewed_;                    ///< when the last successful write of the record began
    std::int64_t failures_seen_ = 0;  ///< Link::target_failures() at that time
    /// The generation and sequence of that write. An earlier record shows that the target has gone back in time.
    std::pair<std::int64_t, std::int64_t> acknowledged_;
    bool is_held_ = false, was_lost_ = false, has_seen_records_ = false, has_gone_back_ = false;
    bool has_news_ = false;     ///< The copy has become complete or incomplete since the record was stored.
    bool may_protect_ = false;  ///< Making the table a mirror target would not shut out a mirror of version 0.11.0.
    /// For each rival's key, the context of its record and when that was first read.
    std::map<std::string, std::pair<std::string, Time>> seen_;
};

}  // namespace ashlar::cli::mirror
