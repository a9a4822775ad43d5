// Tests the replica latencies that a node tracks for each table.
#include "request/coordinator/operation/latency_tracker.h"

#include <gtest/gtest.h>

#include "test_node.h"

namespace ashlar::request {
namespace {

TEST(LatencyTrackerTest, ForgetsDroppedTablesAndNoOthers) {
    const port::Limits limits;
    test::TestNode stage;
    LatencyTracker tracker(limits, stage.host->meter());
    const TableId dropped{1}, kept{2};
    const auto waits = [&tracker](TableId table) {
        return std::pair{tracker.speculative_read_after(table, LatencyTracker::Read::key),
                         tracker.speculative_read_after(table, LatencyTracker::Read::page)};
    };
    const auto unknown = waits(dropped);
    for (int i = 0; i < 200; ++i)
        for (const TableId table : {dropped, kept})
            for (const auto what : {LatencyTracker::Read::key, LatencyTracker::Read::page})
                tracker.replica(table, what, milliseconds(3));
    const auto learned = waits(kept);
    ASSERT_NE(learned, unknown);
    tracker.forget([dropped](TableId table) { return table == dropped; });
    EXPECT_EQ(waits(dropped), unknown);
    EXPECT_EQ(waits(kept), learned);
}

}  // namespace
}  // namespace ashlar::request
