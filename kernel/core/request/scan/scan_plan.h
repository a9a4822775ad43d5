// One page of a scan, made of segments: runs of partitions with the same owners (ring/placement.h).
//
// The first segments tell how many more the page may need. These are read in parallel, and added in the order of the
// scan. A page ends when it is full or the scan is finished, after looking at so many entries that other requests would
// wait too long, after half of its time, and before a segment that could not be read. So it may be short or even empty
// without being the last one. Pure: the coordinator sends the requests.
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
        Page from;             ///< all before it is done
        base::SlotId request;  ///< the request that reads it; not given: none does
        std::optional<Result<ScannedRange>> result;
    };
    /// The next segment to read, on the present ring; nullptr: enough are being read. Valid until take_over().
    Segment* next_segment(ring::Placement& placement);
    /// A segment that is being read. Valid until take_over().
    Segment& at(std::uint64_t place) { return segments_[place - done_]; }
    /// How much a segment may return: its share of the space left on the page.
    ScanBounds share() const;
    /// How many entries to look at for that, estimated from what the page has kept so far.
    std::uint32_t entries_to_read(std::uint32_t ceiling) const;

    /// Adds finished segments to the page, in order.
    void take_over();
    bool ended(Instant now) const;
    /// Whether any part of the scan is done, so that the page is worth sending.
    bool moved() const { return moved_; }
    /// At how many entries it has looked.
    std::uint64_t looked() const { return looked_; }
    const std::optional<Error>& failure() const { return failure_; }

    const ScanBounds& bounds() const { return bounds_; }
    ScannedEntries& entries() { return entries_; }
    /// Where the next page begins; nullopt: the scan is finished.
    const std::optional<Page>& next() const { return next_; }
    /// What holds for all segments.
    const port::Achieved& achieved() const { return achieved_; }

    const std::deque<Segment>& segments() const { return segments_; }
    const TableId table;
    const bool reverse;
    const ScanFilter filter;
    const Instant until;       ///< no more is read afterwards, if there is something to send
    base::Budget::Share room;  ///< reserved memory

private:
    bool full() const { return entries_.size() >= bounds_.entries || entries_.bytes() >= bounds_.bytes; }
    std::size_t width() const;
    void add(ScannedRange result);

    ScanBounds bounds_;
    ScannedEntries entries_;
    std::uint64_t looked_ = 0;
    port::Achieved achieved_;
    std::optional<Error> failure_;
    std::optional<Page> next_;    ///< where the scan continues after all that was added
    std::optional<Page> beyond_;  ///< where it continues after all segments
    std::deque<Segment> segments_;
    std::uint64_t done_ = 0;  ///< segments that were added: the place of the first one left
    bool moved_ = false;
};

}  // namespace ashlar::request
