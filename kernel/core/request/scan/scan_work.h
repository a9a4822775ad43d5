// Makes the answers of a scan's segment from what several replicas hold. Skips keys without values and those that the
// client did not ask for. Runs on a worker thread, for a short list on the loop.
#pragma once

#include <memory>
#include <optional>

#include "ashlar/conflict_resolver.h"
#include "request/scan/key_window.h"
#include "request/scan/merged_cursor.h"
#include "request/scan/page_token.h"
#include "request/scan/scanned_entries.h"

namespace ashlar::request {

/// The largest size of a page or a part of it.
struct ScanBounds {
    std::uint32_t entries = 0;
    std::uint64_t bytes = 0;
};

/// Which keys a scan returns, and whether with values.
struct ScanFilter {
    KeyWindow keys;
    bool keys_only = false;
    bool with_removed = false;  ///< Keys without values are returned too.
};

/// The result for a segment.
struct ScannedRange {
    ScannedEntries entries;
    std::optional<Page> next;  ///< where the scan continues; nullopt: it is finished
    std::uint64_t looked = 0;  ///< number of entries it has looked at
    port::Achieved achieved;   ///< what the replicas achieved
};

class ScanWork final : public Work {
public:
    /// The resolver must outlive it.
    ScanWork(std::unique_ptr<MergedCursor> gathered, const ScanRange& range, const ConflictResolver& resolver,
             WallTime now, ScanBounds bounds, ScanFilter filter)
        : gathered_(std::move(gathered)),
          tokens_(range.tokens),
          table_(range.table),
          reverse_(range.reverse),
          resolver_(resolver),
          now_(now),
          bounds_(bounds),
          filter_(std::move(filter)) {}

    void run() noexcept override { outcome_ = walk(); }
    Result<void> finish() noexcept override { return outcome_; }
    ScannedRange result;  ///< valid after finish()

private:
    Result<void> walk();

    std::unique_ptr<MergedCursor> gathered_;
    TokenRange tokens_;
    TableId table_;
    bool reverse_;
    const ConflictResolver& resolver_;
    WallTime now_;
    ScanBounds bounds_;
    ScanFilter filter_;
    Result<void> outcome_;
};

}  // namespace ashlar::request
