// Consensus among members, one fault at a time.
#include <gtest/gtest.h>

#include "consensus/acceptor.h"
#include "consensus_cluster.h"

namespace ashlar::test {
namespace {

struct Three : ConsensusCluster {
    explicit Three(std::uint64_t seed = 1, std::size_t count = 3) : ConsensusCluster(seed) {
        std::vector<TestNode*> members;
        for (std::size_t i = 0; i < count; ++i) members.push_back(&add());
        found(members);
        for (TestNode* voter : members) voter->start();
        pass(seconds(3));
    }
};

std::optional<Result<void>> outcome_of(ConsensusCluster& all, TestNode& voter, consensus::Edit edit,
                                       Duration time = seconds(10)) {
    auto outcome = std::make_shared<std::optional<Result<void>>>();
    voter.propose(std::move(edit), time, [outcome](const Result<void>& said) { *outcome = said; });
    all.pass_until([&] { return outcome->has_value(); }, time + seconds(5));
    return *outcome;
}

TEST(Voting, AnEditIsDecidedAndAllMembersLearnIt) {
    Three all;
    auto outcome = outcome_of(all, *all.seated[1], add_table("t"));
    ASSERT_TRUE(outcome && *outcome);
    EXPECT_EQ(all.seated[1]->agreed().tables.size(), 1u) << "durable at the proposer when it is told";
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(1)));
    EXPECT_EQ(all.newest().epoch().value, 2u);
    auto again = outcome_of(all, *all.seated[2], add_table("t"));
    ASSERT_TRUE(again);
    EXPECT_EQ(again->error().code, Code::conflict);
    EXPECT_EQ(all.newest().epoch().value, 2u) << "what an edit refuses is not put to the vote";
}

TEST(Voting, ARingOfOneDecidesInOneStoreWithoutAWord) {
    ConsensusCluster all(1);
    TestNode& voter = all.add();
    all.found({&voter});
    voter.start();
    all.pass(seconds(1));
    std::uint64_t stores = voter.stores;
    auto outcome = outcome_of(all, voter, add_table("t"));
    ASSERT_TRUE(outcome && *outcome);
    EXPECT_EQ(voter.stores, stores + 1);
    voter.disk->fail_nth_sync(1);
    outcome = outcome_of(all, voter, add_table("u"));
    ASSERT_TRUE(outcome && !*outcome);
    EXPECT_EQ(outcome->error().code, Code::io);
    voter.disk->heal();
    EXPECT_TRUE(*outcome_of(all, voter, add_table("u")));
}

TEST(Voting, TwoProposersAtOnceBothGetTheirs) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        Three all(seed);
        std::size_t done = 0;
        for (std::size_t i = 0; i < 2; ++i) {
            all.seated[i]->propose(add_table(i == 0 ? "a" : "b"), seconds(20), [&](const Result<void>& said) {
                EXPECT_TRUE(said) << (said ? "" : said.error().detail);
                ++done;
            });
        }
        ASSERT_TRUE(all.pass_until([&] { return done == 2 && all.united(); }, seconds(20))) << "seed " << seed;
        EXPECT_EQ(all.newest().tables.size(), 2u);
        EXPECT_EQ(all.newest().epoch().value, 3u);
    }
}

TEST(Voting, EqualEditsOfTwoAreTwoEdits) {
    // The edits make equal states: a proposer must not take the table of another for its own.
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        Three all(seed);
        std::size_t made = 0;
        std::size_t refused = 0;
        for (std::size_t i = 0; i < 3; ++i) {
            all.seated[i]->propose(add_table("t"), seconds(20),
                                   [&](const Result<void>& said) { ++(said ? made : refused); });
        }
        ASSERT_TRUE(all.pass_until([&] { return made + refused == 3; }, seconds(20)));
        EXPECT_EQ(made, 1u) << "seed " << seed;
    }
}

TEST(Voting, AMinorityDecidesNothingAndSaysWhoIsSilent) {
    Three all(1, 5);
    for (std::size_t a = 0; a < 2; ++a)
        for (std::size_t b = 2; b < 5; ++b) all.cut(all.seated[a]->id, all.seated[b]->id);
    auto outcome = outcome_of(all, *all.seated[0], add_table("t"), seconds(3));
    ASSERT_TRUE(outcome && !*outcome);
    EXPECT_EQ(outcome->error().code, Code::unavailable);
    for (const char* silent : {"n12", "n13", "n14"})
        EXPECT_NE(outcome->error().detail.find(silent), std::string::npos) << outcome->error().detail;
    EXPECT_EQ(outcome->error().detail.find("n11"), std::string::npos);
    auto other = outcome_of(all, *all.seated[3], add_table("u"));
    EXPECT_TRUE(other && *other) << "the majority goes on";
    EXPECT_EQ(all.seated[0]->agreed().epoch().value, 1u);
    all.cuts.clear();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(10))) << "who was away learns";
    EXPECT_EQ(all.newest().tables.size(), 1u) << "what was given up before the vote stays so";
}

TEST(Voting, AMemberThatWasAwayCatchesUpByGossipAndByItsOwnQuestions) {
    Three all;
    all.seated[2]->crash();
    for (const char* name : {"a", "b", "c"}) ASSERT_TRUE(*outcome_of(all, *all.seated[0], add_table(name)));
    all.seated[2]->start();
    // The others answer its request for epoch 2 with the newest state.
    auto outcome = outcome_of(all, *all.seated[2], add_table("d"));
    ASSERT_TRUE(outcome && *outcome);
    EXPECT_EQ(all.seated[2]->agreed().tables.size(), 4u);
    all.seated[1]->crash();
    ASSERT_TRUE(*outcome_of(all, *all.seated[0], add_table("e")));
    all.seated[1]->start();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(10)));
}

TEST(Voting, AProposerThatDiesWithVotesOutIsSeenThrough) {
    std::uint64_t landed = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        Three all(seed);
        bool told = false;
        all.seated[0]->propose(add_table("t"), seconds(10), [&](const Result<void>&) { told = true; });
        auto voted = [&] {
            const ledger::Vote& vote = all.seated[1 + seed % 2]->state().vote;
            return vote.epoch.value == 2 && vote.accepted.round != 0;
        };
        ASSERT_TRUE(all.pass_until(voted, seconds(5)));
        if (told) continue;
        all.seated[0]->crash();
        ASSERT_TRUE(all.pass_until(
            [&] { return all.seated[1]->agreed().epoch().value == 2 && all.seated[2]->agreed().epoch().value == 2; },
            seconds(20)))
            << "seed " << seed;
        EXPECT_EQ(all.newest().tables.size(), 1u);
        ++landed;
    }
    EXPECT_GT(landed, 10u);
}

TEST(Voting, ABrokenTruthIsRefusedAndCounted) {
    Three all;
    ledger::Agreed other = all.newest();
    other.stamp ^= 1;
    TestNode& voter = *all.seated[0];
    auto give = [&](const ledger::Agreed& state, Epoch epoch) {
        Bytes bytes = ledger::encode_agreed(state);
        voter.hear(all.seated[1]->id, wire::PushState{epoch, bytes});
        all.pass(seconds(1));
    };
    give(other, Epoch{1});
    EXPECT_EQ(voter.host->meter().value("consensus_invariant_violations"), 1);
    EXPECT_NE(voter.agreed().stamp, other.stamp);
    other.ring.epoch.value = 9;
    other.origin = 5;
    give(other, Epoch{9});
    EXPECT_EQ(voter.agreed().epoch().value, 1u) << "another cluster of the same name";
    EXPECT_NE(voter.consensus->problem().find("belongs to a different cluster"), std::string::npos);
    other.origin = voter.agreed().origin;
    give(other, Epoch{8});
    EXPECT_EQ(voter.agreed().epoch().value, 1u) << "not what was announced";
    give(other, Epoch{9});
    EXPECT_EQ(voter.agreed().epoch().value, 9u);
}

TEST(Voting, NoLiesAboutBallotsEndTheVoting) {
    Three all;
    const std::uint64_t voters =
        consensus::voters_hash(99, {{all.seated[0]->id, all.seated[1]->id, all.seated[2]->id}});
    for (std::uint64_t round : {UINT64_MAX, UINT64_MAX - 1, UINT64_MAX / 2}) {
        for (auto& voter : all.seated) {
            for (NodeId liar : {all.seated[2]->id, NodeId{77}}) {
                wire::Ballot ballot{round, liar};
                voter->hear(liar, wire::Prepare{Epoch{2}, ballot, voters});
                voter->hear(liar, wire::Accept{Epoch{2}, ballot, voters, "x"});
            }
        }
    }
    all.pass(seconds(1));
    for (auto& voter : all.seated) {
        EXPECT_EQ(voter->state().vote, ledger::Vote{});
        EXPECT_GT(voter->host->meter().value("accord_refused"), 0);
        std::size_t lines = 0;
        for (const auto& [level, line] : voter->host->log().lines())
            lines += line.find("consensus message from") != std::string::npos ? 1 : 0;
        EXPECT_GE(lines, 2u);
        EXPECT_LE(lines, 8u) << "each liar is told of, not each lie";
    }
    // Refusals: a voter names a ballot that cannot have been promised, a node without a vote names any ballot.
    TestNode& first = *all.seated[0];
    for (std::size_t i = 1; i < 3; ++i) all.cut(first.id, all.seated[i]->id);
    std::optional<Result<void>> outcome;
    first.propose(add_table("t"), seconds(10), [&](const Result<void>& said) { outcome = said; });
    ASSERT_TRUE(all.pass_until([&] { return first.state().vote.promised.round == 1; }, seconds(1)));
    all.pass(milliseconds(20));
    for (NodeId liar : {all.seated[1]->id, NodeId{77}}) {
        for (std::uint64_t round : {UINT64_MAX, consensus::round_leap_max + 2}) {
            first.hear(liar, wire::Promise{Epoch{2}, {1, first.id}, false, {round, liar}, {}, {}});
        }
        first.hear(liar, wire::Promise{Epoch{2}, {1, first.id}, true, {}, {UINT64_MAX, liar}, "nonsense"});
    }
    first.hear(NodeId{77}, wire::Promise{Epoch{2}, {1, first.id}, false, {2, NodeId{77}}, {}, {}});
    all.pass(milliseconds(100));
    EXPECT_EQ(first.state().vote.promised.round, 1u) << "it still goes by its first ballot";
    all.cuts.clear();
    ASSERT_TRUE(all.pass_until([&] { return outcome.has_value(); }, seconds(10)));
    EXPECT_TRUE(*outcome);
    ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(10)));
    EXPECT_EQ(all.newest().tables.size(), 1u);
}

TEST(Voting, AStateIsBelievedOfThoseInTheRingAndWithinReason) {
    Three all;
    TestNode& voter = *all.seated[0];
    ledger::Agreed next = voter.agreed();
    auto give = [&](NodeId from, std::uint64_t epoch) {
        next.ring.epoch.value = epoch;
        Bytes bytes = ledger::encode_agreed(next);
        voter.hear(from, wire::PushState{Epoch{epoch}, bytes});
        all.pass(seconds(1));
        return voter.agreed().epoch().value;
    };
    EXPECT_EQ(give(NodeId{77}, 2), 1u) << "a stranger";
    EXPECT_EQ(give(all.seated[1]->id, UINT64_MAX), 1u) << "nothing could be decided behind it";
    EXPECT_EQ(give(all.seated[1]->id, 2), 2u);
}

TEST(Voting, WhileTheLedgerHangsLittleWaitsBehindIt) {
    Three all;
    TestNode& voter = *all.seated[0];
    voter.ledger_takes = seconds(60);
    const std::uint64_t voters =
        consensus::voters_hash(99, {{all.seated[0]->id, all.seated[1]->id, all.seated[2]->id}});
    ledger::Agreed next = voter.agreed();
    next.ring.epoch.value = 2;
    Bytes value = ledger::encode_agreed(next);
    for (std::uint64_t round = 1; round <= 5000; ++round) {
        for (NodeId asker : {all.seated[1]->id, all.seated[2]->id, NodeId{1000 + round}}) {
            voter.hear(asker, wire::Prepare{Epoch{2}, {round, asker}, voters});
            voter.hear(asker, wire::Accept{Epoch{2}, {round, asker}, voters, value});
            voter.hear(asker, wire::PushState{Epoch{2}, value});
        }
    }
    EXPECT_LE(voter.changes().waiting(), 8u);
    // A caller of the ledger itself gets an error.
    std::size_t refused = 0;
    const std::size_t asked = 2 * ledger::Changes::waiting_max;
    voter.step([&](const port::Turn& turn) {
        for (std::size_t i = 0; i < asked; ++i) {
            voter.changes().ask(
                turn, [](ledger::State&) { return Result<void>{}; },
                [&](const port::Turn&, const Result<void>& outcome) {
                    if (outcome) return;
                    EXPECT_EQ(outcome.error().code, Code::overloaded);
                    ++refused;
                });
        }
    });
    EXPECT_GE(refused, ledger::Changes::waiting_max);
    EXPECT_LE(voter.changes().waiting(), ledger::Changes::waiting_max);
    auto outcome = outcome_of(all, voter, add_table("t"), seconds(3));
    ASSERT_TRUE(outcome && !*outcome);
    EXPECT_EQ(outcome->error().code, Code::overloaded);
    voter.ledger_takes = Duration{0};
    all.pass(seconds(70));
    EXPECT_TRUE(all.pass_until([&] { return voter.changes().idle() && all.united(); }, seconds(30)));
    EXPECT_TRUE(*outcome_of(all, voter, add_table("u"))) << "it goes on when the disk does";
}

TEST(Voting, WhoStopsAnswersAllThatWaitsForAVote) {
    Three all(1);
    TestNode& voter = *all.seated[0];
    for (std::size_t i = 1; i < 3; ++i) all.cut(voter.id, all.seated[i]->id);
    std::vector<Code> answers;
    for (const char* name : {"a", "b", "c"})
        voter.propose(add_table(name), seconds(60),
                      [&](const Result<void>& said) { answers.push_back(said ? Code::not_found : said.error().code); });
    all.pass(seconds(1));
    EXPECT_TRUE(answers.empty());
    voter.step([&](const port::Turn& turn) { voter.consensus->close(turn, false); });
    EXPECT_EQ(answers, (std::vector<Code>{Code::closed, Code::closed, Code::closed})) << "nothing was put to the vote";
    EXPECT_TRUE(voter.consensus->idle());

    // Once a value was put to the vote, its outcome is unknown.
    all.cuts.clear();
    TestNode& other = *all.seated[1];
    answers.clear();
    other.propose(add_table("d"), seconds(60),
                  [&](const Result<void>& said) { answers.push_back(said ? Code::not_found : said.error().code); });
    ASSERT_TRUE(all.pass_until([&] { return all.seated[2]->state().vote.accepted.round != 0; }, seconds(10)));
    if (answers.empty()) other.step([&](const port::Turn& turn) { other.consensus->close(turn, false); });
    EXPECT_EQ(answers, std::vector<Code>{Code::timed_out});
}

TEST(Voting, AStateIsGivenToOneNodeOnceInAWhile) {
    Three all;
    TestNode& voter = *all.seated[0];
    const std::uint64_t before = all.said;
    for (int i = 0; i < 100; ++i) voter.hear(all.seated[1]->id, wire::StateRequest{Epoch{0}});
    EXPECT_EQ(all.said - before, 1u);
    all.pass(seconds(1));
    const std::uint64_t later = all.said;
    voter.hear(all.seated[1]->id, wire::StateRequest{Epoch{0}});
    EXPECT_EQ(all.said - later, 1u);
}

TEST(Voting, AWipedMemberTakesItsOldPlaceUnderItsNewId) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Three all(seed);
        for (auto& voter : all.seated) voter->rules.replace_dead_node_after = seconds(10);
        for (std::size_t i = 0; i < 2; ++i) {
            all.seated[i]->crash();
            all.seated[i]->start();
        }
        NodeId was = all.seated[2]->id;
        ASSERT_TRUE(all.pass_until([&] { return all.seated[0]->gazette.entries.count(was) != 0; }, seconds(10)));
        ASSERT_TRUE(all.pass_until([&] { return all.seated[1]->gazette.entries.count(was) != 0; }, seconds(10)));
        all.seated[2]->crash();
        TestNode& back = all.add(3);
        back.name = all.seated[2]->name;
        back.rules.replace_dead_node_after = seconds(10);
        back.start();
        ASSERT_TRUE(all.pass_until([&] { return !back.consensus->problem().empty(); }, seconds(8)));
        EXPECT_NE(back.consensus->problem().find("is waiting to replace n12 (000000000000000c)"), std::string::npos)
            << back.consensus->problem();
        EXPECT_EQ(back.consensus->problem().find("stop it"), std::string::npos) << back.consensus->problem();
        all.pass(seconds(4));
        EXPECT_EQ(all.newest().epoch().value, 1u) << "not at once: it may only be away";
        ASSERT_TRUE(all.pass_until([&] { return back.agreed().epoch().value == 2 && all.united(); }, seconds(60)));
        EXPECT_EQ(back.agreed().ring.member(was), nullptr);
        EXPECT_EQ(back.agreed().ring.members.size(), 3u);
        EXPECT_TRUE(*outcome_of(all, back, add_table("t"))) << "it has a vote now";
        all.seated[2]->start();
        ASSERT_TRUE(all.pass_until([&] { return all.seated[2]->agreed().epoch().value == 3; }, seconds(20)))
            << "the old disk learns that it is out";
        all.pass(seconds(40));
        EXPECT_EQ(all.newest().epoch().value, 3u) << "and nothing goes back and forth";
    }
}

TEST(Voting, WhoLeavesTheRingHasNoVoteAndWhoJoinsGetsOne) {
    Three all;
    TestNode& fourth = all.add();
    fourth.start();
    auto alone = outcome_of(all, fourth, add_table("x"), seconds(2));
    ASSERT_TRUE(alone && !*alone);
    EXPECT_EQ(alone->error().code, Code::unavailable);
    ASSERT_TRUE(*outcome_of(all, *all.seated[0], toggle(fourth.id)));
    ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(5)));
    EXPECT_EQ(fourth.agreed().epoch().value, 2u);
    EXPECT_TRUE(*outcome_of(all, fourth, toggle(all.seated[1]->id)));
    ASSERT_TRUE(all.pass_until([&] { return all.seated[1]->agreed().epoch().value == 3; }, seconds(5)))
        << "who left is told";
    auto gone = outcome_of(all, *all.seated[1], add_table("y"), seconds(2));
    ASSERT_TRUE(gone && !*gone);
    EXPECT_NE(gone->error().detail.find("not a cluster member"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::test
