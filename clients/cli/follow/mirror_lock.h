// Lets one process at a time mirror the keys of a share.
//
// The holder rewrites its record with compare-and-set, so a process that has lost the lock cannot store a position. A
// process takes the lock over when it has seen the record unchanged for a whole lease, so no clocks are compared.
#pragma once

#include <map>

#include "follow/mirror_record.h"

namespace ashlar::cli::follow {

/// Fails if a record belongs to a mirror between other tables than those of `own`.
Result<Done> check_same_link(const std::vector<MirrorRecord>& records, const MirrorRecord& own);

class MirrorLock {
public:
    /// `own` describes the link, the share and the lease.
    MirrorLock(MirrorTable& records, MirrorRecord own, MirrorReport& report);

    /// Waits until no other process mirrors any key of the share, takes the lock, and loads the position. A new share
    /// inherits the position of one that contains it.
    Result<Done> acquire();
    /// Call this before each write. It renews the lock and stores the position if that is due, and fails if the lock
    /// was lost.
    Result<Done> renew();
    /// Stores the position and frees the lock, without retrying for long.
    Result<Done> release();
    bool was_lost() const { return was_lost_; }

    const std::optional<std::string>& position() const { return own_.position; }
    /// All changes before this position must have been applied.
    void advance(std::string position) { own_.position = std::move(position); }

private:
    using Time = client::Clock::time_point;

    /// One attempt. Returns false if the stored record has changed since it was read.
    Result<bool> store(MirrorRecord& record);
    Result<Done> store_persistently(MirrorRecord& record);
    /// One attempt to rewrite the record of this process with this holder.
    Result<Done> store_own(const std::string& holder);
    Result<Done> claim(const std::vector<MirrorRecord>& records);
    /// Waits until the rival's record changes, or frees its lock if the lease is over.
    Result<Done> outwait(MirrorRecord rival);
    void report_synced(const MirrorRecord& record);

    MirrorTable& records_;
    MirrorRecord own_;
    MirrorReport& report_;
    const std::string name_;  ///< of this process, as a holder
    Time renewed_;            ///< when the last successful write of the record began
    bool is_held_ = false, was_lost_ = false;
    /// For each rival's key, the context of its record and when that was first read.
    std::map<std::string, std::pair<std::string, Time>> seen_;
};

}  // namespace ashlar::cli::follow
