// Coordinates scans. A page is made of segments, runs of partitions with the same owners (scan/scan_plan.h). Each page
// and each segment is a request of its own in Operations; replicas are asked for a segment as for a read.
//
//   scan_coordinator.cc  pages: memory, segments to read, the reply
//   scan_segment.cc      one segment: replicas asked, their parts joined
//
// Of a list (scan/key_window.h) one replica is asked for the entries, and the others for their hash.
//
// Loop only. Reads this node's part and joins the parts on worker threads, unless they are those of a short list.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "ashlar/storage_engine.h"
#include "base/budget.h"
#include "port/works.h"
#include "request/coordinator/operations.h"
#include "request/coordinator/request_lifecycle.h"
#include "request/replica/local_replica.h"
#include "request/scan/scan_plan.h"

namespace ashlar::request {

class ScanCoordinator {
public:
    ScanCoordinator(const AdmissionContext& context, StorageEngine& engine, port::Works& works, Operations& ops,
                    RequestLifecycle& lifecycle)
        : context_(context),
          engine_(engine),
          works_(works),
          ops_(ops),
          lifecycle_(lifecycle),
          memory_(context.limits.scan_bytes) {}

    /// Makes the request for a page. Fails with invalid_request for a bad page token or level.
    Result<base::SlotId> admit(const port::Turn& turn, const tables::ServedTable& table, const port::Request& request);
    /// The pages that waited for memory can go on, as far as there is some.
    void admit_waiting();
    /// Whether replicas were asked for this segment when its partitions had other owners.
    bool is_outdated(const Operation& segment);
    /// Frees what it keeps for a request that ends, and ends the segments of a page.
    void release(const port::Turn& turn, Operation& op);

    // Each of these may end the request: look it up again afterwards.

    /// Adds finished segments to the page, then reads more of them or answers the client.
    void advance_page(const port::Turn& turn, base::SlotId id);
    /// Asks replicas for what is left of a segment, from the beginning.
    void read_segment(const port::Turn& turn, base::SlotId id);
    /// A segment was read, or cannot be.
    void end_segment(const port::Turn& turn, base::SlotId id, Result<ScannedRange> result);
    /// Asks one more replica because another is slow.
    void speculate(const port::Turn& turn, base::SlotId id, const tables::Target& target);
    /// Other owners have not answered soon: those that have just returned count.
    void go_on_with_returned(const port::Turn& turn, base::SlotId id);
    void hear(const port::Turn& turn, NodeId from, const wire::ScanResponse& answer);
    /// The link to a replica broke.
    void lost(const port::Turn& turn, base::SlotId id, NodeId replica, const Error& error);

private:
    struct PageState {
        std::optional<ScanPlan> plan;
        void clear() { plan.reset(); }
    };
    struct SegmentState {
        base::SlotId page;        ///< the request for its page
        std::uint64_t place = 0;  ///< in the plan of the page
        ScanRange range;
        ScanBounds bounds;
        std::uint32_t entries_to_read = 0;  ///< number of entries that a replica looks at
        bool joining = false;               ///< enough replicas have answered, and a worker thread joins their parts
        std::vector<RangePart> parts;
        /// What replicas have said whose hash waits for a part to be compared with.
        std::vector<std::pair<NodeId, LocalReadResult>> digests;
        void clear() { *this = SegmentState{}; }
    };
    ScanPlan& plan_of(const Operation& page) { return *pages_.at(page.scanning.page).plan; }
    ScanPlan& plan_of(const SegmentState& segment) { return plan_of(ops_.at(segment.page)); }
    SegmentState& segment_of(const Operation& op) { return segments_.at(op.scanning.segment); }

    // scan_coordinator.cc
    bool reserve_memory(const port::Turn& turn, base::SlotId id);
    void begin_segment(const port::Turn& turn, base::SlotId page, ScanPlan::Segment& segment);
    void send_page(const port::Turn& turn, base::SlotId id);

    // scan_segment.cc
    void advance_segment(const port::Turn& turn, base::SlotId id, const Error& last);
    bool ask_replica(const port::Turn& turn, base::SlotId id, const tables::Target& target, bool can_compare);
    bool send_request(const port::Turn& turn, Operation& op, const ReplicaRequest& ask);
    RangeQuery query_of(const Operation& op);
    bool read_here(const port::Turn& turn, base::SlotId id);
    void count_part(Operation& op, ReplicaRequest& ask, RangePart part, const LocalReadResult& answer);
    void count_answer(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer);
    void compare_digests(const port::Turn& turn, Operation& op);
    void take_part(const port::Turn& turn, base::SlotId id, NodeId from, RangePart part, const LocalReadResult& answer);
    bool is_short(const SegmentState& state);
    void join_parts(const port::Turn& turn, base::SlotId id);

    const AdmissionContext& context_;
    StorageEngine& engine_;
    port::Works& works_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    base::Budget memory_;  ///< bytes; outlives the shares that pages have of it
    base::Slab<PageState> pages_;
    base::Slab<SegmentState> segments_;
    std::deque<base::SlotId> waiting_;  ///< pages that wait for memory
};

}  // namespace ashlar::request
