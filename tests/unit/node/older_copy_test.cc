// Tests how a node detects that it runs on an outdated copy of its disk, and stops counting towards read quorums until
// it is repaired.
#include <gtest/gtest.h>

#include "node/older_copy.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

constexpr std::uint32_t known = 1 << 16 | 4;
constexpr std::uint32_t lost = 1 << 16 | 5;
constexpr std::uint32_t life = 2 << 16;

/// Sets up node 1 of three, after a start at which no member could confirm that its disk was up to date.
class OutdatedDiskTest : public testing::Test {
protected:
    OutdatedDiskTest() {
        for (std::uint64_t node : {1u, 2u, 3u}) ring_.members.push_back(Member{NodeId{node}, "dc1", "r", 1});
        past_.is_answered = true;
        past_.disk.incarnation = known;
    }
    void begin() { copy_.emplace(past_, life, dots_, seconds(600), gaps_, stage_.host->log()); }
    bool hear(std::uint64_t from, std::vector<wire::RosterMark> marks) {
        const bool taken =
            copy_->hear(ring_, wire::Sender{NodeId{from}, 1}, wire::GossipDigest{std::move(marks)}, self_, WallTime{0});
        copy_->pump(turn_);
        while (!stage_.works.empty()) works_.done(turn_, stage_.run_oldest());
        return taken;
    }

    TestNode stage_;
    port::Turn turn_{stage_.now, stage_};
    port::Works works_;
    ledger::Changes changes_{*stage_.ledger, works_};
    request::DotCounters dots_{changes_};
    tables::MissingRanges gaps_{changes_};
    Ring ring_;
    node::RememberedIdentity past_;
    NodeId self_{1};
    std::optional<node::OlderCopy> copy_;
};

TEST_F(OutdatedDiskTest, APeerThatKnowsALaterIncarnationMakesTheNodeMarkAllRangesAsMissing) {
    begin();
    EXPECT_TRUE(hear(2, {{self_, lost, 0}})) << "that is all the message says";
    EXPECT_FALSE(gaps_.complete(TableId{1}, TokenRange{}));
    EXPECT_NE(copy_->problem().find("outdated copy"), std::string::npos);
    EXPECT_NE(copy_->problem().find("1.5"), std::string::npos) << copy_->problem();
    const std::uint32_t times_marked = gaps_.times_marked();
    hear(3, {{self_, lost, 0}});
    EXPECT_EQ(gaps_.times_marked(), times_marked) << "once is enough";
    gaps_.keep_to(turn_, {{TableId{1}, std::make_shared<const base::TokenRanges>(1)}});
    gaps_.filled(turn_, {{TableId{1}, {TokenRange{}}}}, times_marked);
    while (!stage_.works.empty()) works_.done(turn_, stage_.run_oldest());
    EXPECT_EQ(copy_->problem(), "");
}

TEST_F(OutdatedDiskTest, AMembersRecordOfHigherVersionCountersRevealsAnOutdatedDisk) {
    past_.disk.lease = 100;
    begin();
    const auto hear_noted_lease = [this](std::uint32_t incarnation, std::uint64_t lease) {
        const auto note = node::noted_lease({self_, "host:1", "n1", incarnation, lease}, WallTime{0});
        EXPECT_TRUE(copy_->hear(ring_, wire::Sender{NodeId{2}, 1}, note, self_, WallTime{0}));
        return copy_->is_found();
    };
    EXPECT_FALSE(hear_noted_lease(known, 100));
    EXPECT_FALSE(hear_noted_lease(life, 5000)) << "that is a lease of this run";
    EXPECT_TRUE(hear_noted_lease(known, 101));
    EXPECT_NE(copy_->problem().find("versions up to 101 of incarnation 1.4"), std::string::npos) << copy_->problem();
    EXPECT_FALSE(copy_->is_proven()) << "all nodes may have been restored from copies";
}

TEST_F(OutdatedDiskTest, ANodeStopsIfAMemberShowsThatItsUnconfirmedDiskIsFiveMinutesOutOfDate) {
    past_.disk.lease = 100;
    past_.disk.last_run.until = WallTime{1};
    const auto is_stopped_by = [this](std::uint32_t incarnation, std::int64_t newer_by) {
        begin();
        const WallTime copied = past_.disk.last_run.until;
        const auto note = node::noted_lease({self_, "host:1", "n1", incarnation, 101}, copied + seconds(newer_by));
        copy_->hear(ring_, wire::Sender{NodeId{2}, 1}, note, self_, copied + seconds(3600));
        return copy_->is_proven();
    };
    for (const std::uint32_t incarnation : {known, lost}) {
        EXPECT_TRUE(is_stopped_by(incarnation, 300));
        EXPECT_FALSE(is_stopped_by(incarnation, 299));
    }
    EXPECT_FALSE(is_stopped_by(life, 300));
    past_.is_confirmed = true;
    EXPECT_FALSE(is_stopped_by(known, 300));
}

TEST_F(OutdatedDiskTest, TheNodeRaisesItsIncarnationAboveTheHighestThatAMemberReports) {
    begin();
    hear(2, {{self_, 7 << 16 | 1, 0}});
    EXPECT_EQ(changes_.state().incarnation, 8u);
}

TEST_F(OutdatedDiskTest, ReportsOfKnownIncarnationsOrFromNonMembersDoNotMarkTheDiskAsOutdated) {
    begin();
    EXPECT_FALSE(hear(2, {{NodeId{2}, lost, 9}, {self_, known, 9}})) << "others read it, too";
    hear(2, {{self_, life, 0}});
    hear(2, {{NodeId{3}, lost, 0}});
    hear(77, {{self_, lost, 0}});
    EXPECT_FALSE(gaps_.any());
    EXPECT_EQ(copy_->problem(), "");
}

TEST_F(OutdatedDiskTest, AReportOfAnIncarnationAboveTheRunningOneDoesNotMarkTheDiskAsOutdated) {
    begin();
    hear(2, {{self_, life + 1, 7}});
    EXPECT_FALSE(gaps_.any()) << "then it takes no part";
    past_.is_confirmed = true;
    begin();
    hear(2, {{self_, life + 1, 0}});
    EXPECT_FALSE(gaps_.any());
}

TEST_F(OutdatedDiskTest, TheNodeIsSupersededIfHalfOfItsLivePeersGossipALaterIncarnation) {
    begin();
    EXPECT_EQ(copy_->superseding_incarnation({{NodeId{2}, life + 2}, {NodeId{3}, life + 1}}, 4), life + 2);
    EXPECT_EQ(copy_->superseding_incarnation({{NodeId{2}, life + 2}, {NodeId{3}, life + 1}}, 5), 0u);
}

TEST_F(OutdatedDiskTest, AnOutdatedCopyFoundAtTheStartAppearsInTheStatus) {
    past_.verdict = {.state = node::DiskVerdict::State::suspect, .lost_incarnation = lost};
    ledger::State state = stage_.ledger->state();
    ledger::open_gap(state, TokenRange{});
    ASSERT_TRUE(stage_.ledger->store_now(state));
    begin();
    EXPECT_NE(copy_->problem().find("empty data directory"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::test
