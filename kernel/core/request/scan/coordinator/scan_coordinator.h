// Coordinates scans. A page consists of segments, which are runs of partitions with the same replicas
// (scan/scan_plan.h). Each page and each segment is an operation of its own, and a segment is read from a quorum.
//
// For a listing of a key group (scan/key_window.h), one replica sends the entries and the others send their hash.
// Reading and merging run on worker threads, except for short listings.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "ashlar/storage_engine.h"
#include "base/budget.h"
#include "port/works.h"
#include "request/coordinator/operation/operations.h"
#include "request/coordinator/operation/request_lifecycle.h"
#include "request/replica/local_replica.h"
#include "request/scan/range_reader.h"
#include "request/scan/scan_plan.h"

namespace ashlar::request {

class ScanCoordinator {
public:
    ScanCoordinator(const CoordinatorContext& context, StorageEngine& engine, port::Works& works, RangeReader& reader,
                    Operations& ops, RequestLifecycle& lifecycle)
        : context_(context),
          engine_(engine),
          works_(works),
          reader_(reader),
          ops_(ops),
          lifecycle_(lifecycle),
          memory_(context.memory.client_scans) {}

    /// Fills in the operation for a page. Fails with invalid_request for a bad page token or consistency level.
    Result<void> admit(const port::Turn& turn, const tables::ServedTable& table, const port::Request& request,
                       Operation& op);
    /// Resumes as many of the pages that wait for memory as now fit.
    void admit_waiting() {
        if (!waiting_.empty()) admit_queued_pages();
    }
    /// Whether the replicas of this segment have changed since they were asked.
    bool is_outdated(const Operation& segment);
    /// Records what the unfinished segments of a page are waiting for, because the page has timed out.
    void note_pending(const port::Turn& turn, Operation& page);
    /// Frees the state of an operation that is ending. If it is a page, its segments end too.
    void release(const port::Turn& turn, Operation& op);

    // Each of the following functions may end the operation (request_lifecycle.h).

    /// Adds finished segments to the page, then reads more of them or answers the client.
    void advance_page(const port::Turn& turn, Operation& op);
    /// Starts a quorum read of the segment, and discards any earlier responses.
    void read_segment(const port::Turn& turn, Operation& op);
    /// Passes the result of a segment to its page, and ends the segment.
    void end_segment(const port::Turn& turn, Operation& op, Result<ScannedRange> result);
    /// Makes a speculative read: asks one more replica because another is slow.
    void speculate(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Uses the responses of recently restarted replicas, because the other replicas have not responded in time.
    void go_on_with_returned(const port::Turn& turn, Operation& op);
    void hear(const port::Turn& turn, NodeId from, const wire::ScanResponse& answer);
    /// Counts a replica's entries for the segment, their hash, or its failure.
    void receive_part(const port::Turn& turn, Operation& op, NodeId from, RangePart part,
                      const LocalReadResult& answer);

private:
    struct PageState {
        std::optional<ScanPlan> plan;
        void clear() { plan.reset(); }
    };
    struct SegmentState {
        base::SlotId page;
        std::uint64_t place = 0;  ///< The segment's position in the plan of its page.
        ScanRange range;
        ScanBounds bounds;
        std::uint32_t entries_to_read = 0;  ///< The number of entries that a replica examines.
        bool joining = false;               ///< The quorum is complete, and a worker thread is merging the responses.
        RangeReader::Id own_read = 0;       ///< The latest read of this node's own entries.
        std::vector<RangePart> parts;
        /// Hashes that cannot be compared until some replica has sent its entries.
        std::vector<std::pair<NodeId, LocalReadResult>> digests;
        void clear() { *this = SegmentState{}; }
    };
    ScanPlan& plan_of(const Operation& page) { return *pages_.at(page.scanning.page).plan; }
    ScanPlan& plan_of(const SegmentState& segment) { return plan_of(ops_.at(segment.page)); }
    SegmentState& segment_of(const Operation& op) { return segments_.at(op.scanning.segment); }

    // Defined in scan_coordinator.cc.
    bool try_to_reserve(const Operation& op);
    bool reserve_memory(const port::Turn& turn, Operation& op);
    /// Returns the first waiting page of the table that uses the least memory, or nullptr if no page is waiting. Tables
    /// that use the same amount take turns.
    Operation* next_waiting();
    void admit_queued_pages();
    void begin_segment(const port::Turn& turn, const Operation& whole, ScanPlan::Segment& segment);
    void send_keys(const port::Turn& turn, Operation& op);
    void send_page(const port::Turn& turn, Operation& op);

    // Defined in scan_segment.cc.
    void advance_segment(const port::Turn& turn, Operation& op, const Error& last);
    bool ask_replica(const port::Turn& turn, Operation& op, const tables::Target& target, bool can_compare);
    bool send_request(const port::Turn& turn, Operation& op, const ReplicaRequest& ask);
    RangeQuery query_of(const Operation& op);
    bool read_here(const port::Turn& turn, Operation& op);
    void count_part(Operation& op, ReplicaRequest& ask, RangePart part, const LocalReadResult& answer);
    void count_answer(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer);
    void compare_digests(const port::Turn& turn, Operation& op);
    bool is_short(const SegmentState& state);
    void join_parts(const port::Turn& turn, Operation& op);

    const CoordinatorContext& context_;
    StorageEngine& engine_;
    port::Works& works_;
    RangeReader& reader_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    base::Budget& memory_;
    base::Slab<PageState> pages_;
    base::Slab<SegmentState> segments_;
    TableId last_admitted_;                                ///< The table whose page was the last to get memory.
    std::map<TableId, std::deque<base::SlotId>> waiting_;  ///< The pages that wait for memory, oldest first.
};

}  // namespace ashlar::request
