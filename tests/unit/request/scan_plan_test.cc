#include "request/scan/scan_plan.h"

#include <gtest/gtest.h>

#include "kit/text.h"

namespace ashlar::request {
namespace {

/// A replicator that makes the owner of each partition its only replica.
class Claimants final : public Replicator {
public:
    void walk(const Ring& ring, Token token, const Replication&, Walk& walk) const noexcept override {
        walk = Walk{{ring.claims[ring.partition_of(token)].owner}, 1};
    }
    Result<std::vector<Need>> needs(const Consistency&, const Ring&, const Replication&, View) const noexcept override {
        return std::vector<Need>{};
    }
    Result<void> check(const Replication&) const noexcept override { return {}; }
};

/// Tests the planning of a scan page over 64 partitions of 2^58 tokens each.
class SweepTest : public ::testing::Test {
protected:
    static Token claim(std::uint64_t number) { return number << 58; }
    static std::shared_ptr<const Ring> ring() {
        auto out = std::make_shared<Ring>();
        for (const std::uint64_t node : {1, 2}) out->members.emplace_back().node = NodeId{node};
        for (std::uint64_t i = 0; i < 64; ++i) out->claims.push_back(Claim{claim(i), NodeId{i % 2 + 1}});
        return out;
    }
    /// Marks all segments that the plan wants to read as requested. Returns the partitions in which they begin.
    std::vector<Token> ask(ScanPlan& plan) {
        std::vector<Token> out;
        while (ScanPlan::Segment* segment = plan.next_segment(placement)) {
            segment->request = base::SlotId{0, 1};
            out.push_back(segment->from.token >> 58);
        }
        return out;
    }
    /// Completes a segment with this many entries. `cut` means that a limit ended the read before the segment's end.
    static void come(ScanPlan& plan, std::uint64_t place, std::uint32_t entries, bool cut = false) {
        ScannedRange result;
        for (std::uint32_t i = 0; i < entries; ++i) {
            const Bytes key = kit::text("key-", place, "-", i), sibling = "beside " + key;
            Reading reading{std::vector<Version>(3), 2, false, "seen by " + key};
            reading.versions[0].value = key;
            reading.versions[1].value = sibling;
            result.entries.add(claim(place) + i + 1, key, reading, false);
        }
        result.looked = entries;
        result.next = cut ? Page{{}, false, claim(place) + entries, kit::text("key-", place, "-", entries - 1)}
                          : page_behind(TokenRange{claim(place), claim(place + 1) - 1}, {}, false);
        ScanPlan::Segment& segment = plan.at(place);
        segment.request = {};
        segment.result = std::move(result);
        plan.add_finished_segments();
    }

    Claimants replicator;
    ring::Placement placement{ring(), replicator, {}, {}};
};

TEST_F(SweepTest, ReadsAsManySegmentsInParallelAsAreExpectedToFillThePage) {
    ScanPlan plan(Page{}, ScanBounds{100, 1 << 20}, {}, Instant{1});
    EXPECT_EQ(ask(plan), std::vector<Token>{0}) << "nothing is known yet";
    come(plan, 0, 20);
    EXPECT_EQ(ask(plan), (std::vector<Token>{1, 2, 3, 4}));
    come(plan, 2, 20);
    EXPECT_EQ(plan.entries().size(), 20u) << "the one before it is still to come";
    come(plan, 1, 20);
    EXPECT_EQ(plan.entries().size(), 60u);
    EXPECT_FALSE(plan.ended(Instant{0}));
    EXPECT_TRUE(plan.ended(Instant{1})) << "when half of the time is over";
    come(plan, 3, 0);
    come(plan, 4, 0);
    EXPECT_EQ(ask(plan), (std::vector<Token>{5, 6, 7}));
}

TEST_F(SweepTest, TheRestOfATruncatedSegmentIsReadBeforeTheNextOne) {
    ScanPlan plan(Page{}, ScanBounds{100, 1 << 20}, {}, Instant{1});
    ask(plan);
    come(plan, 0, 50);
    ask(plan);
    come(plan, 1, 10, true);
    ScanPlan::Segment* rest = plan.next_segment(placement);
    ASSERT_NE(rest, nullptr);
    EXPECT_EQ(rest->place, 1u);
    EXPECT_EQ(rest->from.key, "key-1-9");
    EXPECT_EQ(plan.entries().size(), 60u);
}

TEST_F(SweepTest, TheNextPageBeginsAfterTheLastEntryThatFitted) {
    ScanPlan plan(Page{}, ScanBounds{30, 1 << 20}, {}, Instant{1});
    ask(plan);
    come(plan, 0, 10);
    ask(plan);
    come(plan, 2, 15);
    come(plan, 1, 15);
    EXPECT_TRUE(plan.ended(Instant{0}));
    EXPECT_EQ(plan.entries().size(), 30u);
    ASSERT_TRUE(plan.next());
    EXPECT_EQ(plan.next()->key, "key-2-4");
    EXPECT_EQ(plan.next()->token, claim(2) + 5);
}

TEST_F(SweepTest, EntriesKeepTheirValuesAndContextsOnThePage) {
    ScanPlan plan(Page{}, ScanBounds{30, 1 << 20}, {}, Instant{1});
    ask(plan);
    come(plan, 0, 2);
    ask(plan);
    come(plan, 1, 2);
    std::size_t index = 0, bytes = 0;
    for (const Bytes& key : std::vector<Bytes>{"key-0-0", "key-0-1", "key-1-0", "key-1-1"}) {
        const port::ReplyItem item = plan.entries().item(index++);
        EXPECT_EQ(item.key, key);
        EXPECT_EQ(item.context, "seen by " + key);
        ASSERT_EQ(item.values.size(), 2u);
        EXPECT_EQ(item.values[0].value, key);
        EXPECT_EQ(item.values[1].value, "beside " + key);
        bytes += item.key.size() + item.context.size() + item.values[0].value.size() + item.values[1].value.size();
    }
    EXPECT_EQ(plan.entries().bytes(), bytes);
}

TEST(RangePart, EntriesOfAnySizeStayValidWhenMoreAreAddedOrTheObjectIsMoved) {
    const auto entry = [](std::size_t i) { return Bytes(i % 7 == 6 ? 20'000 : i * i % 3000, static_cast<char>(i)); };
    RangePart part;
    for (std::size_t i = 0; i < 300; ++i) part.keep({i, kit::text("key-", i), entry(i)});
    const RangePart moved = std::move(part);
    for (std::size_t i = 0; i < 300; ++i) {
        EXPECT_EQ(moved.lines[i].key, kit::text("key-", i));
        EXPECT_TRUE(moved.lines[i].entry == entry(i)) << i;
    }
}

TEST_F(SweepTest, ExaminesMoreEntriesTheMoreAreFilteredOut) {
    ScanPlan plan(Page{}, ScanBounds{10, 1 << 20}, {}, Instant{1});
    EXPECT_EQ(plan.entries_to_read(1000), 10u);
    ask(plan);
    come(plan, 0, 2);
    EXPECT_EQ(plan.entries_to_read(1000), 8u);
    ask(plan);
    ScanPlan::Segment& segment = plan.at(1);
    segment.request = {};
    segment.result = ScannedRange{{}, Page{{}, false, claim(2), {}}, 58, {}};
    plan.add_finished_segments();
    EXPECT_EQ(plan.entries_to_read(1000), 240u) << "one in thirty was to be shown";
    EXPECT_EQ(plan.entries_to_read(100), 100u);
}

TEST_F(SweepTest, APageThatFindsNothingEndsAfterABoundedNumberOfEntries) {
    ScanPlan plan(Page{}, ScanBounds{10, 1 << 20}, {}, Instant{1});
    std::uint64_t place = 0;
    for (; !plan.ended(Instant{0}); ++place) {
        ask(plan);
        ScanPlan::Segment& segment = plan.at(place);
        segment.request = {};
        segment.result = ScannedRange{{}, Page{{}, false, claim(place + 1), {}}, 1000, {}};
        plan.add_finished_segments();
    }
    EXPECT_LT(place, 25u);
    EXPECT_TRUE(plan.next()) << "and says that there may be more";
}

}  // namespace
}  // namespace ashlar::request
