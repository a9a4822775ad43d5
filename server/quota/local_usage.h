// Measures how much this node stores of each table that has a quota.
//
// The sizes come from the Merkle trees, which follow every write and expiry, so a measurement scans only the leaves
// whose size is stale. It covers the token ranges of which this node is a complete replica, and so leaves out hints and
// data that is being moved. A table is measured once a second if it may have changed. If the writes since the last
// measurement could have used half of the remaining quota, the table is measured at once and without throttling. Use
// the class only on the event loop.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/internals.h"
#include "server/quota/messages.h"

namespace ashlar::server {

/// The value of MeasuredTable::coverage that stands for the whole ring.
inline constexpr std::uint64_t whole_ring = std::uint64_t{1} << 32;

class LocalUsage {
public:
    /// `notify` is called after each urgent measurement, which should not wait for the next routine report.
    LocalUsage(const node::Metadata& metadata, const node::Storage& storage, const node::Controls& controls,
               std::function<void()> notify);

    /// Adapts to new cluster metadata. This must be called before pump().
    void follow(Instant now);
    void pump(const port::Turn& turn);
    Instant due() const;

    /// Whether any table has a quota.
    bool any() const { return !tables_.empty(); }
    bool has(TableId table) const { return tables_.contains(table); }
    /// The latest measurements.
    std::vector<MeasuredTable> measured() const;

private:
    /// One measurement, which may be in progress.
    struct Measurement {
        Instant began;
        std::uint64_t written_bytes = 0;  ///< BucketTree::written_bytes() when the measurement began.
        base::TokenRanges tokens;
        bool is_partial = false;  ///< Whether ranges that this node should have were left out.
        std::optional<repair::BucketTree::Size> size;
    };
    struct Table {
        std::shared_ptr<const base::TokenRanges> owned;
        std::shared_ptr<Measurement> running;
        std::optional<MeasuredTable> latest;
        std::uint64_t written_bytes = 0;  ///< BucketTree::written_bytes() of the latest measurement.
        WallTime expires{0};              ///< When a TTL expiry makes the latest measurement out of date.
        Instant not_before{0}, not_after{0};
        bool is_urgent = false;
    };

    void begin_due_measurements(const port::Turn& turn);
    bool may_reach_quota(TableId id, const Table& table, std::uint64_t written_bytes) const;
    void begin(Instant now, TableId id, Table& table);
    void step(const port::Turn& turn, TableId id, const Table& table);
    void record_step(const port::Turn& turn, TableId id, Measurement& measurement,
                     const std::vector<TokenRange>& pieces, const Result<repair::HashReport>& report);
    void conclude(Instant now, TableId id, Table& table);

    tables::Catalogue& catalogue_;
    const tables::MissingRanges& missing_;
    repair::HashTrees& forest_;
    repair::RangeHashes& hashes_;
    std::function<void()> notify_;
    std::map<TableId, Table> tables_;
    std::deque<TableId> queue_;  ///< The tables whose measurement is ready for its next step.
    Epoch ring_epoch_;           ///< The epoch for which Table::owned was computed.
    Instant looked_at_{0};
    bool is_asking_ = false;
};

}  // namespace ashlar::server
