// A conflict resolver as the kernel uses it: the plugin, and around it the rule that a write that was made twice is
// one.
//
// A client that gets no answer sends its write to another node, and both may make it, under two dots. Whoever replaces
// the value has seen one of them. So a value is a *duplicate* if the records of its entry (request_records.h) say that
// its request also made a version that was replaced. Readers are not shown a duplicate. The next write, and settle(),
// make a tombstone of it. join() never does: which records it meets depends on the order of joins, and its result may
// not.
//
// The plugin gets entries without records, so this holds for every resolver that keeps concurrent versions, whenever it
// was built. Pure, any thread.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "tables/request_records.h"

namespace ashlar::tables {

/// What a write does to the records of its key.
struct Recording {
    bool adds = false;      ///< one of its own request
    bool in_doubt = false;  ///< NewRecord::in_doubt
    WallTime now{0};
    /// No duplicate of a write from before is left that the held entry lacks, so their records can go. 0: not known.
    WallTime horizon{0};
};

class DeduplicatingResolver final : public ConflictResolver {
public:
    /// The plugin must outlive this.
    explicit DeduplicatingResolver(const ConflictResolver& plugin) : plugin_(plugin) {}

    bool needs_held(const Change& change) const noexcept override { return plugin_.needs_held(change); }
    Result<Bytes> update(View held, const Change& change) const noexcept override { return update(held, change, {}); }
    Result<Bytes> update(View held, const Change& change, const Recording& recording) const noexcept;
    Result<Bytes> join(View a, View b) const noexcept override;
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override;
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override;
    Result<void> check(View entry) const noexcept override;

private:
    /// `plain` with a tombstone in the place of each duplicate; empty: it has none.
    Bytes without_duplicates(const RequestRecords& records, View plain) const;

    const ConflictResolver& plugin_;
};

}  // namespace ashlar::tables
