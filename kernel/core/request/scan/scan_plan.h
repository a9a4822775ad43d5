// Plans one page of a scan as a series of segments, which are runs of partitions with the same replicas
// (ring/placement.h).
//
// The first segments show how many more the page may need. Those are read in parallel and added in scan order. A page
// ends when it is full, when the scan is finished, when it has examined so many entries that other requests would wait
// too long, after half of its time, or before a segment that could not be read. A page may therefore be short or empty
// without being the last one. This class sends nothing itself.
#pragma once

#include <deque>

#include "base/budget.h"
#include "base/slab.h"
#include "request/scan/scan_work.h"
#include "ring/placement.h"

namespace ashlar::request {

class ScanPlan {
public:
    ScanPlan(Page from, ScanBounds bounds, ScanFilter filter, Instant until)
        : table(from.table),
          reverse(from.reverse),
          filter(std::move(filter)),
          until(until),
          bounds_(bounds),
          next_(from),
          beyond_(std::move(from)) {}

    struct Segment {
        std::uint64_t place = 0;
        TokenRange tokens;
        Page from;             ///< Everything before this position has been added to the page.
        base::SlotId request;  ///< The operation that is reading the segment, if there is one.
        std::optional<Result<ScannedRange>> result;
    };
    /// Returns the next segment to read, or nullptr if enough are being read. It is valid until
    /// add_finished_segments().
    Segment* next_segment(ring::Placement& placement);
    /// Returns a segment that is being read. It is valid until add_finished_segments().
    Segment& at(std::uint64_t place) { return segments_[place - done_]; }
    /// Returns how many entries and bytes one segment may return, which is a fraction of the space left on the page.
    ScanBounds share() const;
    /// Estimates how many entries a replica must examine to fill the page, from the fraction that has matched so far.
    std::uint32_t entries_to_read(std::uint32_t ceiling) const;

    /// Adds finished segments to the page, in order.
    void add_finished_segments();
    bool ended(Instant now) const;
    /// Whether the page has made any progress, and is therefore worth sending even if it is empty.
    bool moved() const { return moved_; }
    /// Returns the number of entries that the page has examined.
    std::uint64_t looked() const { return looked_; }
    const std::optional<Error>& failure() const { return failure_; }

    const ScanBounds& bounds() const { return bounds_; }
    ScannedEntries& entries() { return entries_; }
    /// Returns where the next page begins, or nullopt if the scan is finished.
    const std::optional<Page>& next() const { return next_; }
    /// Returns the replica counts to report for the page, which are the worst among its segments.
    const port::Achieved& achieved() const { return achieved_; }

    const std::deque<Segment>& segments() const { return segments_; }
    const TableId table;
    const bool reverse;
    const ScanFilter filter;
    const Instant until;       ///< After this time, a page that has made progress reads no further segments.
    base::Budget::Share room;  ///< The memory that is reserved for the page.

private:
    bool full() const { return entries_.size() >= bounds_.entries || entries_.bytes() >= bounds_.bytes; }
    std::size_t width() const;
    void add(ScannedRange result);

    ScanBounds bounds_;
    ScannedEntries entries_;
    std::uint64_t looked_ = 0;
    port::Achieved achieved_;
    std::optional<Error> failure_;
    std::optional<Page> next_;    ///< Where the scan continues after the entries that were added.
    std::optional<Page> beyond_;  ///< Where the scan continues after all planned segments.
    std::deque<Segment> segments_;
    std::uint64_t done_ = 0;  ///< The number of segments that have been added to the page.
    bool moved_ = false;
};

}  // namespace ashlar::request
