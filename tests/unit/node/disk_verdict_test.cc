// Tests the rules by which a node judges its disk, row by row as decision 131 lists them, and the encoding of notes.
#include <gtest/gtest.h>

#include <random>

#include "node/disk_verdict.h"

namespace ashlar::node {
namespace {

using DiskState = DiskVerdict::State;

constexpr std::uint32_t on_disk = 1 << 16 | 4;
constexpr std::uint64_t lease_on_disk = 100;
constexpr WallTime copied_at{1'000'000'000};

/// Returns the inquiry of a node with four voters and a grace period of ten minutes.
DiskInquiry inquiry_of(std::optional<PresentRun> run = {}) {
    return {{on_disk, lease_on_disk, LastRun{copied_at, true}}, run, 4, seconds(600)};
}

MemberReport gossip_of(std::uint64_t member, std::uint32_t incarnation, std::uint64_t lease, std::int64_t lead_s = 0) {
    return {NodeId{member}, incarnation, lease, false, copied_at + seconds(lead_s)};
}

MemberReport note_of(std::uint64_t member, std::uint32_t incarnation, std::uint64_t lease, std::int64_t lead_s = 0) {
    return {NodeId{member}, incarnation, lease, true, copied_at + seconds(lead_s)};
}

DiskState state_after(const DiskInquiry& inquiry, const std::vector<MemberReport>& reports) {
    return judge_disk(inquiry, reports).state;
}

/// Runs each test for a starting node, and for a running one whose disk no member has confirmed.
class DiskVerdictRows : public testing::TestWithParam<bool> {
protected:
    DiskState judged(const std::vector<MemberReport>& reports) const {
        const PresentRun run{on_disk, 5'000, 6'000};
        return state_after(GetParam() ? inquiry_of(run) : inquiry_of(), reports);
    }
};

TEST_P(DiskVerdictRows, ADiskIsCurrentIfNoMemberKnowsMore) {
    EXPECT_EQ(judged({}), DiskState::current);
    EXPECT_EQ(judged({gossip_of(2, on_disk, 100, 9'999), note_of(3, on_disk - 1, 900, 9'999)}), DiskState::current);
    EXPECT_EQ(judged({note_of(2, no_incarnation, 900), note_of(3, UINT32_MAX, 0, 9'999)}), DiskState::current);
}

TEST_P(DiskVerdictRows, ADiskIsOutdatedIfHalfOfTheVotersHaveKeptRunningAndKnowMore) {
    EXPECT_EQ(judged({gossip_of(2, on_disk, 101), gossip_of(3, on_disk, 101)}), DiskState::outdated);
    EXPECT_EQ(judged({gossip_of(2, on_disk, 101), gossip_of(2, on_disk, 102)}), DiskState::suspect);
}

TEST_P(DiskVerdictRows, ADiskIsOutdatedIfOneMemberKnowsMoreAndIsNewerByHalfAGracePeriod) {
    EXPECT_EQ(judged({gossip_of(2, on_disk, 101, 300)}), DiskState::outdated);
    EXPECT_EQ(judged({note_of(2, on_disk, 101, 300)}), DiskState::outdated);
    EXPECT_EQ(judged({note_of(2, on_disk + 1, 0, 300)}), DiskState::outdated);
}

TEST_P(DiskVerdictRows, ADiskIsSuspectIfAnyOtherMemberKnowsMore) {
    EXPECT_EQ(judged({gossip_of(2, on_disk, 101, 299)}), DiskState::suspect);
    EXPECT_EQ(judged({note_of(2, on_disk, 101, 299), note_of(3, on_disk + 1, 0), note_of(4, on_disk + 1, 0)}),
              DiskState::suspect);
}

INSTANTIATE_TEST_SUITE_P(Node, DiskVerdictRows, testing::Bool(),
                         [](const auto& param) { return param.param ? "Running" : "Starting"; });

TEST(DiskVerdict, AStartingNodeIsOutvotedByGossipOfALaterIncarnation) {
    const std::vector reports{gossip_of(2, on_disk + 2, 0), gossip_of(3, on_disk + 1, 0)};
    const DiskVerdict verdict = judge_disk(inquiry_of(), reports);
    EXPECT_EQ(verdict.state, DiskState::outdated);
    EXPECT_TRUE(verdict.is_outvoted);
    EXPECT_EQ(verdict.lost_incarnation, on_disk + 2);
}

TEST(DiskVerdict, WhatThePresentRunHasAnnouncedIsNoEvidence) {
    EXPECT_EQ(state_after(inquiry_of(PresentRun{on_disk, 5'000, 6'000}),
                          {gossip_of(2, on_disk, 5'000, 300), note_of(3, on_disk, 6'000, 300)}),
              DiskState::current);
    EXPECT_EQ(state_after(inquiry_of(PresentRun{on_disk + 1}), {note_of(2, on_disk + 1, 900, 300)}),
              DiskState::current);
}

TEST(DiskVerdict, ADigestMakesADiskSuspectButNeverOutdated) {
    std::vector<MemberReport> reports;
    for (const std::uint64_t member : {2u, 3u, 4u})
        reports.push_back(decode_report(NodeId{member}, wire::RosterMark{NodeId{1}, on_disk + 1, 7}));
    EXPECT_EQ(state_after(inquiry_of(PresentRun{on_disk + 2}), reports), DiskState::suspect);
}

TEST(DiskVerdict, OnlyASkippedRunMakesAConfirmedDiskOutdated) {
    DiskInquiry inquiry = inquiry_of(PresentRun{on_disk + 1, 5'000, 6'000, true});
    inquiry.disk.last_run.start = {copied_at, on_disk - 2, on_disk, 10, UINT64_MAX, {NodeId{2}}};
    EXPECT_EQ(state_after(inquiry, {gossip_of(2, on_disk, 101, 300), gossip_of(3, on_disk, 101)}), DiskState::suspect);
    EXPECT_EQ(state_after(inquiry, {note_of(2, on_disk - 1, 0, 300)}), DiskState::outdated);
}

TEST(DiskVerdict, NoReportViolatesAnInvariantAndReportsMayArriveOneAtATime) {
    std::mt19937 random(1);
    const auto incarnation = [&]() -> std::uint32_t {
        return std::array{no_incarnation, on_disk - 2, on_disk - 1, on_disk, on_disk + 1, UINT32_MAX}[random() % 6];
    };
    const auto lease = [&] { return std::array<std::uint64_t, 4>{0, 100, 101, UINT64_MAX}[random() % 4]; };
    for (int round = 0; round < 5'000; ++round) {
        DiskInquiry inquiry{{incarnation(), lease(), LastRun{copied_at}}, {}, random() % 4, seconds(600)};
        inquiry.disk.last_run.start = {copied_at, incarnation(), incarnation(), lease(), lease(), {NodeId{2}}};
        if (random() % 2 == 0) inquiry.run = PresentRun{incarnation(), lease(), lease(), random() % 2 == 0};
        std::vector<MemberReport> reports;
        DiskVerdict stepwise;
        for (int count = 0; count < 4; ++count) {
            MemberReport report = gossip_of(random() % 3, incarnation(), lease(), random() % 2 == 0 ? 0 : 300);
            report.is_note = random() % 2 == 0;
            if (random() % 4 == 0) report.lease.reset();
            reports.push_back(report);
            stepwise = judge_disk(inquiry, {&report, 1}, stepwise);
        }
        ASSERT_EQ(state_after(inquiry, reports), stepwise.state) << round;
    }
}

TEST(MemberReport, ANoteIsEncodedAsReleasedNodesExpectIt) {
    const ledger::Address noted{NodeId{1}, "host:1", "n1", on_disk, 101};
    wire::RosterEntry gossip;
    gossip.heartbeat = 7;
    gossip.convergence_age = seconds(5);
    const wire::RosterEntry note = encode_note(gossip, noted, copied_at);
    EXPECT_EQ(note.heartbeat, 0u);
    EXPECT_EQ(note.convergence_age.us, copied_at.us);
    EXPECT_EQ(encode_note(noted).heartbeat, 0u);

    const WallTime now = copied_at + seconds(60);
    const MemberReport report = decode_report(NodeId{2}, note, now);
    EXPECT_TRUE(report.is_note);
    EXPECT_EQ(report.incarnation, on_disk);
    EXPECT_EQ(report.lease, 101u);
    EXPECT_EQ(report.contact, copied_at);
    EXPECT_EQ(decode_report(NodeId{2}, encode_note(gossip, noted, WallTime{0}), now).contact, now);
    EXPECT_FALSE(decode_report(NodeId{2}, gossip, now).is_note);
    EXPECT_EQ(decode_report(NodeId{2}, gossip, now).contact, now);
}

}  // namespace
}  // namespace ashlar::node
