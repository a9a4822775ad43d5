// Reads open hints and the entries they refer to from a snapshot, on the read queue.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ashlar/storage_engine.h"
#include "tables/hint_record.h"

namespace ashlar::handoff {

/// A hint not yet delivered, with the entry as this node holds it now.
struct OpenHint {
    Bytes where;  ///< its key in the hint table
    NodeId owner;
    Token token = 0;
    TableId table;
    Bytes key;
    Bytes entry;  ///< empty: this node holds no entry any more (a dropped table)
    std::uint64_t pending = 0;
    NodeId acknowledged_by;      ///< The node that has reported the entry as synced, if any.
    bool is_redirected = false;  ///< New hints for the key's current owners have been stored.
    EntryKey entry_key() const { return EntryKey{token, table, key}; }
};

/// Limits of one scan; the last entry may exceed `bytes`.
struct ScanLimits {
    std::size_t entries = 0;
    std::size_t bytes = 0;
};

class HintScan final : public Work {
public:
    /// With an owner: reads its records behind `after`, up to `most` open ones, with their entries. Without an owner:
    /// counts the open records of all owners and reads no entry.
    HintScan(std::shared_ptr<const Snapshot> snapshot, NodeId owner, Bytes after, ScanLimits most)
        : snapshot_(std::move(snapshot)), owner_(owner), after_(std::move(after)), most_(most) {}

    void run() noexcept override { outcome_ = walk(); }
    Result<void> finish() noexcept override { return outcome_; }

    // After finish().
    std::vector<OpenHint> open;
    struct Count {
        std::uint64_t entries = 0;
        std::uint64_t bytes = 0;  ///< as large as the entries were when the hints were stored
    };
    std::map<NodeId, Count> counts;
    struct Mark {
        NodeId owner;
        TableId table;
        Token token = 0;
        Token last = 0;  ///< 0 if an earlier release wrote the mark
    };
    std::vector<Mark> marks;        ///< of all owners; only when no owner is given
    std::uint64_t unreadable = 0;   ///< open records whose entry cannot be read: they stay open
    std::string why;                ///< the error of the last of them
    std::string incomplete_reason;  ///< the error if a block of records cannot be read: the result is incomplete then
    bool ended = false;             ///< no record follows
    Bytes last;

private:
    Result<void> walk();
    void keep(const tables::HintKey& hint, View where, std::uint64_t pending);

    std::shared_ptr<const Snapshot> snapshot_;
    NodeId owner_;
    Bytes after_;
    ScanLimits most_;
    std::size_t bytes_ = 0;
    Result<void> outcome_;
};

}  // namespace ashlar::handoff
