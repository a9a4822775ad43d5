// Tests recovery from the loss of a majority of the members, and that the force-removed nodes do no harm when they
// return. Each scenario (Story) must pass for every seed, and must fail with its injected bug if it has one.
// ASHLAR_SIM_SEEDS=N runs N seeds.
#include <gtest/gtest.h>

#include <cstdlib>
#include <numeric>

#include "kit/serial_entry.h"
#include "kit/text.h"
#include "split_stage.h"

namespace ashlar::sim {
namespace {

/// What the force-removed nodes do while the survivors recover.
enum class Others : std::uint8_t {
    are_down,          ///< They are down, and start again later.
    go_on,             ///< They keep serving as the majority, behind a network partition.
    remove_survivors,  ///< Like go_on, and their operator also force-removes the survivors.
    recover_too,       ///< Like go_on, but one of them dies, and the rest also recover from a lost majority.
};

struct Story {
    std::size_t nodes, survivors;
    Others others;
    bool return_early = false;  ///< The removed nodes return while the survivors are still rebalancing.
};

constexpr int story_keys = 12;

class StoryRunner {
public:
    StoryRunner(const Story& story, std::uint64_t seed, Sabotage sabotage)
        : story_(story),
          stage_(story.nodes, seed, sabotage),
          kept_(story.survivors),
          lost_(story.nodes - story.survivors) {
        std::iota(kept_.begin(), kept_.end(), 0);
        std::iota(lost_.begin(), lost_.end(), story.survivors);
    }

    std::string run() {
        fill();
        lose_majority();
        if (story_.others != Others::are_down) let_others_go_on();
        recover();
        if (!story_.return_early) change_data();
        stage_.split(story_.survivors, false);
        if (story_.others == Others::are_down)
            for (const std::size_t place : lost_) stage_.at(place).start();
        stage_.wait(seconds(20));
        if (story_.return_early) {
            compare("kept", "");
            stage_.intercepts = {};
            change_data();
        }
        stage_.wait(seconds(10));
        judge_survivors();
        judge_others();
        return stage_.complaint();
    }

private:
    static Bytes key(int number) { return kit::text("key-", number); }

    void fill() {
        stage_.create_table(0, "kept");
        stage_.create_table(0, "seats", kit::serial_name);
        stage_.create_table(0, "single", {}, 1);
        stage_.wait(seconds(3));
        for (int i = 0; i < story_keys; ++i)
            stage_.expect(stage_.write(0, "kept", key(i), "old", Level::all) &&
                              stage_.write(0, "seats", key(i), "old", Level::quorum) &&
                              stage_.write(0, "single", key(i), "old", Level::one),
                          "a write fails before the loss");
        stage_.wait(seconds(12));
    }

    /// Creates a table and then cuts the survivors off from the majority. The creation is acknowledged, but only the
    /// last survivor has voted for it, and no survivor has learned the outcome.
    void lose_majority() {
        stage_.intercepts = [this](std::size_t to, NodeId, const wire::Message& message) {
            if (to > kept_.back()) return false;
            return std::holds_alternative<wire::Accept>(message) ? to != kept_.back()
                                                                 : std::holds_alternative<wire::Decided>(message) ||
                                                                       std::holds_alternative<wire::PushState>(message);
        };
        stage_.expect(stage_.create_table(lost_.front(), "last").table.has_value(), "the last change fails");
        stage_.wait(milliseconds(100));
        has_voted_ = stage_.at(kept_.back()).has_voted();
        stage_.split(story_.survivors, true);
        stage_.intercepts = {};
        if (story_.others == Others::are_down)
            for (const std::size_t place : lost_) stage_.at(place).crash(Loss::nothing);
        stage_.wait(seconds(20));
    }

    /// Lets the cut-off majority keep working. It thereby reaches a higher epoch than the survivors would reach by
    /// ordinary changes, and stores hints for the survivors.
    void let_others_go_on() {
        const std::size_t first = lost_.front();
        for (int i = 0; i < 20; ++i) stage_.create_table(first, kit::text("theirs-", i));
        for (int i = 0; i < story_keys; ++i)
            stage_.expect(stage_.write(first, "kept", key(i), "theirs", Level::quorum) &&
                              stage_.write(first, "seats", key(i), "theirs", Level::quorum),
                          "the majority does not go on");
        if (story_.others == Others::go_on) return;
        SplitStage::Places dead = kept_;
        if (story_.others == Others::recover_too) {
            dead.push_back(lost_.back());
            stage_.at(lost_.back()).crash(Loss::nothing);
            stage_.wait(seconds(20));
        }
        stage_.force_remove(first, dead);
        stage_.wait_for_move(first);
    }

    void recover() {
        if (story_.return_early)  // Block the rebalancing until the removed nodes are back.
            stage_.intercepts = [this](std::size_t to, NodeId, const wire::Message& message) {
                return to <= kept_.back() && std::holds_alternative<wire::Prepare>(message) && stage_.at(to).moves();
            };
        const std::string warnings = stage_.force_remove(0, lost_);
        for (const char* words : {"% of table 'single'", "% of table 'seats'", "the cluster continues from epoch"})
            stage_.expect(warnings.find(words) != std::string::npos,
                          kit::text("the plan lacks ", words, ": ", warnings));
        stage_.expect(warnings.find("'kept'") == std::string::npos, "the plan names a table that is whole");
        stage_.expect(!has_voted_ || stage_.has_table(0, "last"), "a change that a survivor voted for is lost");
    }

    /// Overwrites half of the keys, deletes the others, and waits until the tombstones may be purged.
    void change_data() {
        stage_.wait_for_move(0);
        for (const char* table : {"kept", "seats"}) {
            compare(table, "");
            for (int i = 0; i < story_keys; ++i)
                stage_.expect(stage_.write(0, table, key(i), i % 2 == 0 ? "new" : "", Level::quorum),
                              kit::text("a write to ", table, " fails after the recovery"));
        }
        stage_.wait(seconds(30));
    }

    /// Reads all keys at every survivor. If `changed` is empty, they must have their first value, and otherwise what
    /// change_data() left. A read may fail while partitions move.
    void compare(const std::string& table, View changed) {
        for (const std::size_t place : kept_)
            for (int i = 0; i < story_keys; ++i) {
                const bool moves = stage_.at(place).moves();
                const std::string found = stage_.read(place, table, key(i), Level::quorum);
                const View wanted = changed.empty() ? "old" : i % 2 == 0 ? changed : "";
                stage_.expect(found == wanted || (moves && found.starts_with("<")),
                              kit::text("n", place, " reads '", found, "' for ", key(i), " of ", table));
            }
    }

    void judge_survivors() {
        for (const std::size_t place : kept_)
            stage_.expect(stage_.at(place).agreed().voters().size() == kept_.size() &&
                              stage_.at(place).agreed().member(stage_.at(place).node_id()) != nullptr &&
                              !stage_.has_table(place, "theirs-0"),
                          kit::text("n", place, " has taken the cluster metadata of the removed nodes"));
        compare("kept", "new");
        compare("seats", "new");
        stage_.expect(stage_.create_table(0, "later").table.has_value(), "the survivors cannot create a table");
    }

    void judge_others() {
        const bool stay_apart = story_.others == Others::remove_survivors || story_.others == Others::recover_too;
        const std::string found = stage_.read(lost_.front(), "kept", key(1), Level::quorum);
        stage_.expect(stay_apart ? found == "theirs" : found.find("force-removed") != std::string::npos,
                      "a removed node answers " + found);
        const auto held = stage_.at(lost_.front()).held("kept", key(1), stage_.at(0).wall());
        stage_.expect(held && !held->values.empty(), "a removed node has deleted its data");
    }

    Story story_;
    SplitStage stage_;
    SplitStage::Places kept_, lost_;
    bool has_voted_ = false;
};

struct Named {
    const char* name;
    Story story;
    Sabotage planted = Sabotage::none;
};

class LostMajority : public testing::TestWithParam<Named> {};

TEST_P(LostMajority, RecoverySucceedsWithCorrectCodeAndFailsWithTheInjectedBug) {
    const char* given = std::getenv("ASHLAR_SIM_SEEDS");
    const std::uint64_t seeds = given == nullptr ? 2 : std::strtoull(given, nullptr, 10);
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        EXPECT_EQ(StoryRunner(GetParam().story, seed, Sabotage::none).run(), "") << "seed " << seed;
    if (GetParam().planted == Sabotage::none) return;
    std::string complaint;
    for (std::uint64_t seed = 1; seed <= 20 && complaint.empty(); ++seed)
        complaint = StoryRunner(GetParam().story, seed, GetParam().planted).run();
    EXPECT_NE(complaint, "");
    RecordProperty("complaint", complaint);
}

INSTANTIATE_TEST_SUITE_P(
    All, LostMajority,
    testing::Values(Named{"two_of_five", {5, 2, Others::are_down}, Sabotage::skip_survivor},
                    Named{"one_of_three", {3, 1, Others::are_down}},
                    Named{"the_others_go_on", {5, 2, Others::go_on}, Sabotage::recover_without_leap},
                    Named{"the_others_return_during_the_move", {5, 2, Others::go_on, true}},
                    Named{"the_others_remove_the_survivor", {3, 1, Others::remove_survivors}},
                    Named{"both_sides_recover", {5, 2, Others::recover_too}, Sabotage::take_removed_state}),
    [](const auto& param) { return std::string(param.param.name); });

/// Runs two competing Paxos proposals. Only n4 accepts the proposal of n0, which then dies. The proposal of n1 is
/// chosen, and n4 learns that a value was chosen but never receives that value with the proposal. Returns whether n4
/// still ends up with the same metadata as n1.
bool agrees_after_two_ballots(Sabotage sabotage) {
    SplitStage stage(5, 6, sabotage);
    stage.intercepts = [&stage](std::size_t to, NodeId from, const wire::Message& message) {
        if (std::holds_alternative<wire::Promise>(message)) return from == stage.at(4).node_id();
        return std::holds_alternative<wire::Accept>(message) && (from == stage.at(0).node_id()) != (to == 4);
    };
    stage.at(0).administer({port::CreateTable{{kit::unsaid_table(), {}, "first"}}}, [](const OwnedAnswer&) {});
    EXPECT_TRUE(stage.wait_until(seconds(5), [&stage] { return stage.at(4).has_voted(); }));
    stage.at(0).crash(Loss::nothing);
    EXPECT_TRUE(stage.create_table(1, "second").table.has_value());
    stage.wait(seconds(5));
    return stage.at(4).agreed() == stage.at(1).agreed();
}

TEST(MetadataPaxos, ANodeThatAcceptedALosingProposalDoesNotMistakeItForTheChosenValue) {
    EXPECT_TRUE(agrees_after_two_ballots(Sabotage::none));
    EXPECT_FALSE(agrees_after_two_ballots(Sabotage::decide_other_ballot));
}

}  // namespace
}  // namespace ashlar::sim
