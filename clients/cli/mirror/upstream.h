// Limits the recovery point of a mirror whose source is itself the target of a mirror.
//
// Suppose that A is mirrored to B, and B to C. C has a write of A only if B had received it before C read B's feed. The
// mirror into C therefore reads B's recovery point from B's mirror records. Once C has caught up with the state that B
// had at the time of that read, B's recovery point becomes C's. B's lag is measured by B's own clock, so the clocks of
// the clusters need not agree.
#pragma once

#include "mirror/lock.h"

namespace ashlar::cli::mirror {

class Upstream {
public:
    Upstream(Link& link, Lock& lock) : link_(link), lock_(lock) {}

    /// Reads the source's records, and retries until that succeeds. Call this whenever the lock has been taken.
    Result<Done> start();
    /// Like start(), but makes a single attempt, and only if a new reading is due. Call this before a page is fetched.
    Result<Done> look_if_due();
    /// Records that the target has caught up with the source as of `time`. Refresh the source's state before this call.
    void set_synced(Time time);

private:
    Result<Done> apply_records(const Result<std::vector<Entry>>& entries);
    std::optional<Time> point_in(std::vector<Record> records);
    /// Whether the source's mirror records, as last read, still apply. They do unless the source has since been
    /// promoted or demoted, or may have lost data.
    bool is_current() const;
    bool is_origin() const { return point_ == Time::max(); }

    Link& link_;
    Lock& lock_;
    /// The source's recovery point at the last reading, if it had one. It is Time::max() if no mirror writes to the
    /// source.
    std::optional<Time> point_;
    Time seen_;  ///< When the source's mirror records were last read.
    TableState state_;
    std::int64_t connections_ = 0;
    Time next_look_;
    bool is_due_ = false;
    std::map<std::string, Time> first_seen_;  ///< When each record's context was first seen.
};

}  // namespace ashlar::cli::mirror
