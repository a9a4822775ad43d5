// Tests how a starting node uses the members' answers to detect an outdated disk or a duplicate of itself.
#include <gtest/gtest.h>

#include "node/first_start.h"
#include "node/identity_check.h"

namespace ashlar::node {
namespace {

constexpr std::uint32_t first_incarnation = 1 << 16;

/// Returns the metadata of node 1 in a ring of this many members. Its last run was start 4 of incarnation 1.
ledger::State disk(std::uint64_t members = 3) {
    ledger::State state;
    state.node = NodeId{1};
    state.starts = 4;
    state.counter_lease = 1000;
    state.agreed.ring.epoch = Epoch{1};
    for (std::uint64_t node = 1; node <= members; ++node) {
        state.agreed.ring.members.push_back(Member{NodeId{node}, "dc1", "r", 1});
        if (node != 1) state.addresses.push_back({NodeId{node}, "at " + std::to_string(node)});
    }
    return state;
}

wire::RosterEntry own(std::uint32_t life, std::uint64_t heartbeat = 7, const std::string& at = "here") {
    wire::RosterEntry entry;
    entry.node = NodeId{1};
    entry.name = "n1";
    entry.incarnation = life;
    entry.heartbeat = heartbeat;
    entry.background_at = at;
    return entry;
}

struct Start {
    explicit Start(ledger::State held = disk()) : state(std::move(held)), inquiry(state, own(9), {}) {
        pass(Duration{0});
    }
    void pass(Duration time) {
        now = now + time;
        said = inquiry.pump(now);
    }
    void hear(std::uint64_t from, const wire::RosterEntry& entry, std::uint32_t life = first_incarnation,
              View proven_name = {}) {
        answers = inquiry.hear(wire::Sender{NodeId{from}, life}, proven_name, wire::GossipDelta{{entry}, {}}, now);
    }
    ledger::State state;
    IdentityCheck inquiry;
    Instant now{seconds(5000).us};
    std::vector<IdentityCheck::Letter> said, answers;
};

TEST(IdentityCheck, ANodeThatIsAloneOrNotYetAMemberSendsNoQueries) {
    EXPECT_TRUE(Start(disk(1)).inquiry.over(Instant{0}));
    ledger::State without = disk();
    without.node = NodeId{77};
    EXPECT_TRUE(Start(without).inquiry.over(Instant{0}));
}

TEST(IdentityCheck, AsksEveryMemberBeforeAnnouncingAnIncarnation) {
    Start start;
    ASSERT_EQ(start.said.size(), 2u);
    EXPECT_EQ(start.said[0].to, "at 2");
    const auto& delta = std::get<wire::GossipDelta>(start.said[0].message);
    EXPECT_EQ(delta.entries.front().incarnation, no_incarnation);
    EXPECT_EQ(delta.entries.front().background_at, "here") << "where it is to be answered";
}

TEST(IdentityCheck, ConfirmsThatTheDiskIsCurrentOnceNoMemberRemembersALaterStart) {
    Start start;
    start.hear(2, own(first_incarnation | 4));
    EXPECT_FALSE(start.inquiry.over(start.now)) << "the other one may know more";
    start.hear(3, own(first_incarnation | 3));
    ASSERT_TRUE(start.inquiry.over(start.now));
    ASSERT_TRUE(start.inquiry.past());
    EXPECT_TRUE(start.inquiry.past()->is_confirmed);
    EXPECT_TRUE(start.inquiry.past()->duplicate_at.empty());
}

TEST(IdentityCheck, LearnsTheLatestEpochOfAnyMember) {
    Start start;
    for (const std::uint64_t from : {2u, 3u}) {
        wire::RosterEntry entry = own(first_incarnation | 4);
        entry.node = NodeId{from};
        entry.epoch = Epoch{10 - from};
        start.hear(from, entry);
    }
    EXPECT_EQ(start.inquiry.past()->epoch, Epoch{8});
}

TEST(IdentityCheck, TheNodeStartsWithAnUnconfirmedDiskIfNoMemberAnswers) {
    Start start;
    EXPECT_FALSE(start.inquiry.over(start.now));
    start.pass(IdentityCheck::patience_most);
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_FALSE(start.inquiry.past()->is_confirmed);
}

TEST(IdentityCheck, MembersWithoutARecordOfTheNodeDoNotConfirmThatItsDiskIsCurrent) {
    Start start;
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(no_incarnation));
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_FALSE(start.inquiry.past()->is_confirmed);
}

TEST(IdentityCheck, RejectsTheDiskAsOutdatedIfMembersRememberALaterStart) {
    Start start;
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 5));
    ASSERT_TRUE(start.inquiry.over(start.now)) << "whoever was at this address is gone";
    auto past = start.inquiry.past();
    ASSERT_FALSE(past);
    EXPECT_NE(past.error().detail.find("outdated copy"), std::string::npos);
    EXPECT_NE(past.error().detail.find("1.5"), std::string::npos) << past.error().detail;
    EXPECT_NE(past.error().detail.find("1.4"), std::string::npos) << past.error().detail;
}

TEST(IdentityCheck, ALaterIncarnationKnownOnlyFromPeersDisksMarksTheDiskOutdatedButAllowsTheStart) {
    Start start;
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation * 3 | 5, 0));
    ASSERT_TRUE(start.inquiry.over(start.now));
    auto past = start.inquiry.past();
    ASSERT_TRUE(past) << "all may have been set back to copies made one after the other";
    EXPECT_FALSE(past->is_confirmed);
    EXPECT_EQ(past->verdict.lost_incarnation, first_incarnation * 3 | 5);
    EXPECT_TRUE(past->is_older());
}

TEST(IdentityCheck, AnswersFromMembersThatAreAlsoStartingConfirmTheDiskOnlyIfAllMembersAnswer) {
    Start start;
    start.hear(2, own(first_incarnation | 4, 0));
    start.pass(IdentityCheck::others_most);
    EXPECT_FALSE(start.inquiry.over(start.now)) << "the other one may start, too";
    start.pass(IdentityCheck::starting_most);
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_FALSE(start.inquiry.past()->is_confirmed) << "both may have been set back to copies of one moment";
    start.hear(3, own(first_incarnation | 4, 0));
    EXPECT_TRUE(start.inquiry.past()->is_confirmed);
    EXPECT_FALSE(start.inquiry.past()->is_older());
}

TEST(IdentityCheck, RejectsTheDiskAsOutdatedIfAMemberRemembersHigherVersionCounters) {
    Start start;
    wire::RosterEntry entry = own(first_incarnation | 4);
    entry.counters = 1000;
    start.hear(2, entry);
    entry.counters = 1001;
    start.hear(3, entry);
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_FALSE(start.inquiry.past());
}

TEST(IdentityCheck, AllowsTheStartIfALaterRunIsReportedOnlyByAMinorityOrIsImplausible) {
    Start start(disk(5));
    start.hear(2, own(first_incarnation | 5));
    for (std::uint64_t from : {3u, 4u, 5u}) start.hear(from, own(first_incarnation | 4));
    ASSERT_TRUE(start.inquiry.over(start.now));
    ASSERT_TRUE(start.inquiry.past());
    EXPECT_FALSE(start.inquiry.past()->is_confirmed) << "it names versions as another actor, to be safe";
    Start lied_to;
    for (std::uint64_t from : {2u, 3u}) lied_to.hear(from, own(UINT32_MAX));
    EXPECT_TRUE(lied_to.inquiry.past());
}

TEST(IdentityCheck, TimestampsResumeFromTheNodesLastGossipedTimeCappedByItsPeersClocks) {
    for (std::int64_t others_show : {900, 1'100}) {
        Start start;
        wire::RosterEntry known = own(first_incarnation | 4);
        known.wall = WallTime{seconds(1'000).us};
        wire::RosterEntry other = own(first_incarnation);
        other.node = NodeId{2};
        other.wall = WallTime{seconds(others_show).us};
        start.inquiry.hear(wire::Sender{NodeId{2}, first_incarnation}, {}, wire::GossipDelta{{known, other}, {}},
                           start.now);
        start.hear(3, own(first_incarnation | 4));
        EXPECT_EQ(start.inquiry.past()->wall.us, seconds(std::min<std::int64_t>(others_show, 1'000)).us);
    }
}

TEST(IdentityCheck, AnAnswerFromANonMemberIsIgnored) {
    Start start;
    start.hear(77, own(first_incarnation | 5));
    EXPECT_FALSE(start.inquiry.over(start.now));
    start.pass(IdentityCheck::patience_most);
    EXPECT_TRUE(start.inquiry.past());
}

TEST(IdentityCheck, ProbesTheNodesFormerAddressForADuplicateUnlessItStoppedCleanlyThere) {
    Start moved;
    wire::RosterEntry entry = own(first_incarnation | 4, 7, "there");
    entry.stopping = true;
    for (std::uint64_t from : {2u, 3u}) moved.hear(from, entry);
    ASSERT_TRUE(moved.inquiry.over(moved.now));
    EXPECT_TRUE(moved.inquiry.past()->is_confirmed);

    Start killed;
    for (std::uint64_t from : {2u, 3u}) killed.hear(from, own(first_incarnation | 4, 7, "there"));
    EXPECT_FALSE(killed.inquiry.over(killed.now));
    killed.pass(milliseconds(500));
    EXPECT_EQ(killed.said.back().to, "there") << "it is asked itself";
    killed.pass(IdentityCheck::sign_most);
    ASSERT_TRUE(killed.inquiry.over(killed.now));
    EXPECT_TRUE(killed.inquiry.past()->is_confirmed);
}

TEST(IdentityCheck, DetectsADuplicateWhenAnotherProcessAnswersWithThisNodesId) {
    Start start;
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 5, 7, "there"));
    EXPECT_FALSE(start.inquiry.over(start.now));
    start.hear(1, own(first_incarnation | 5, 8, "there"), first_incarnation | 5);
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_EQ(start.inquiry.past()->duplicate_at, "there");
}

TEST(IdentityCheck, DetectsADuplicateWhenThisNodesHeartbeatKeepsRisingAtAnotherAddress) {
    Start start;
    for (std::uint64_t beat : {7u, 8u, 9u})
        for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 4, beat, "there"));
    EXPECT_FALSE(start.inquiry.over(start.now)) << "its last words may still go round";
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 4, 10, "there"));
    ASSERT_TRUE(start.inquiry.over(start.now));
    EXPECT_EQ(start.inquiry.past()->duplicate_at, "there");
}

TEST(IdentityCheck, AnswersOtherStartingNodesFromItsStoredMetadata) {
    ledger::State state = disk();
    state.addresses[0].life = first_incarnation | 9;
    state.addresses[0].counters = 500;
    Start start(state);
    wire::RosterEntry asker = own(no_incarnation, 1, "two");
    asker.node = NodeId{2};
    start.hear(2, asker, no_incarnation);
    ASSERT_EQ(start.answers.size(), 1u);
    EXPECT_EQ(start.answers[0].to, "two");
    const wire::RosterEntry& told = std::get<wire::GossipDelta>(start.answers[0].message).entries.front();
    EXPECT_EQ(told.incarnation, first_incarnation | 9);
    EXPECT_EQ(told.counters, 500u);
    asker.node = NodeId{3};
    start.hear(3, asker, no_incarnation);
    EXPECT_EQ(std::get<wire::GossipDelta>(start.answers[0].message).entries.front().incarnation, no_incarnation);
}

TEST(IdentityCheck, AnIncarnationIsAnnouncedUntilTheMembersKnowIt) {
    Start start;
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 4));
    start.inquiry.announce(first_incarnation | 5);
    EXPECT_FALSE(start.inquiry.over(start.now));
    start.pass(Duration{0});
    ASSERT_EQ(start.said.size(), 2u);
    const wire::RosterEntry& told = std::get<wire::GossipDelta>(start.said[0].message).entries.front();
    EXPECT_EQ(told.incarnation, first_incarnation | 5);
    EXPECT_EQ(told.epoch, start.state.agreed.epoch());
    start.hear(2, own(first_incarnation | 4));
    EXPECT_FALSE(start.inquiry.over(start.now)) << "an answer to the question before";
    for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 5));
    EXPECT_TRUE(start.inquiry.over(start.now));
    EXPECT_TRUE(start.inquiry.rival_at().empty());
    Start unheard;
    for (std::uint64_t from : {2u, 3u}) unheard.hear(from, own(first_incarnation | 4));
    unheard.inquiry.announce(first_incarnation | 5);
    unheard.pass(Duration{0});
    unheard.pass(IdentityCheck::announced_most);
    EXPECT_TRUE(unheard.inquiry.over(unheard.now));
}

TEST(IdentityCheck, OfTwoProcessesThatAnnounceTheSameIncarnationExactlyOneContinues) {
    for (const char* other : {"a place", "there"}) {
        Start start;
        for (std::uint64_t from : {2u, 3u}) start.hear(from, own(first_incarnation | 4));
        start.inquiry.announce(first_incarnation | 5);
        start.pass(Duration{0});
        start.hear(2, own(first_incarnation | 5));
        start.hear(3, own(first_incarnation | 5, 1, other));
        ASSERT_TRUE(start.inquiry.over(start.now));
        EXPECT_EQ(start.inquiry.rival_at(), other[0] == 'a' ? other : "") << "the other one comes to the same";
    }
    Start outvoted;
    for (std::uint64_t from : {2u, 3u}) outvoted.hear(from, own(first_incarnation | 4));
    outvoted.inquiry.announce(first_incarnation | 5);
    outvoted.pass(Duration{0});
    for (std::uint64_t from : {2u, 3u}) outvoted.hear(from, own(first_incarnation | 5, 1, "there"));
    EXPECT_EQ(outvoted.inquiry.rival_at(), "there");
}

TEST(IdentityCheck, AnAnswerIsIgnoredIfItsSenderDoesNotMatchTheCertificate) {
    ledger::State held = disk();
    for (ledger::Address& address : held.addresses) address.name = "n" + std::to_string(address.node.value);
    Start start(held);
    // Simulates a compromised n3 that answers for other nodes, claiming an outdated disk and then a duplicate.
    start.hear(2, own(first_incarnation | 9), first_incarnation, "n3");
    start.hear(1, own(first_incarnation | 4, 7, "there"), first_incarnation, "n3");
    start.hear(2, own(first_incarnation | 4), first_incarnation, "n2");
    start.pass(seconds(2));
    ASSERT_TRUE(start.inquiry.over(start.now));
    const auto past = start.inquiry.past();
    ASSERT_TRUE(past) << past.error().detail;
    EXPECT_EQ(past->duplicate_at, "");
    EXPECT_TRUE(past->is_answered);

    Start fooled(held);
    fooled.hear(2, own(first_incarnation | 9));
    fooled.pass(seconds(2));
    EXPECT_FALSE(fooled.inquiry.past()) << "without TLS it would be believed";
}

}  // namespace
}  // namespace ashlar::node
