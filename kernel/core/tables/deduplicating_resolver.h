// Wraps a conflict resolver plugin, so that a write that was applied twice counts as one write.
//
// A client without a reply retries at another node, and both nodes may apply the write, under two dots. A later writer
// may have seen and replaced only one of them. A value is therefore a *duplicate* if the entry's request records
// (request_records.h) show that its request also created a version that has been replaced. Reads hide a duplicate, and
// the next write or settle() turns it into a tombstone. join() never does, because the records that it sees depend on
// the order of the joins, and its result must not.
//
// The plugin receives entries without records, so this works with every resolver that keeps concurrent versions,
// including those built earlier. Any thread may call it.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "tables/request_records.h"

namespace ashlar::tables {

/// How a write changes the request records of its key.
struct Recording {
    bool adds = false;      ///< The write adds a record of its own request.
    bool in_doubt = false;  ///< A replica that just stopped responding may already have applied this write.
    WallTime now{0};
    /// Records before this time can be dropped, because all duplicates of their writes have arrived. 0 if unknown.
    WallTime horizon{0};
};

class DeduplicatingResolver final : public ConflictResolver {
public:
    /// The plugin must outlive this object.
    explicit DeduplicatingResolver(const ConflictResolver& plugin) : plugin_(plugin) {}

    bool needs_held(const Change& change) const noexcept override { return plugin_.needs_held(change); }
    Result<Bytes> update(View held, const Change& change) const noexcept override { return update(held, change, {}); }
    Result<Bytes> update(View held, const Change& change, const Recording& recording) const noexcept;
    Result<Bytes> join(View a, View b) const noexcept override;
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override;
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override;
    Result<void> check(View entry) const noexcept override;
    bool only_accumulates(const Version& value) const noexcept override { return plugin_.only_accumulates(value); }
    bool removes_observed(View operation) const noexcept override { return plugin_.removes_observed(operation); }
    std::optional<std::int64_t> reported_sum(const Version& value) const noexcept override {
        return plugin_.reported_sum(value);
    }

private:
    /// Returns the entry `plain` with each duplicate replaced by a tombstone, or no bytes if it has no duplicate.
    Bytes without_duplicates(const RequestRecords& records, View plain) const;

    const ConflictResolver& plugin_;
};

}  // namespace ashlar::tables
