#include "replica_play.h"

#include <cstdlib>

#include "kit/invariant.h"

namespace ashlar::sim {

void PrintTo(const ReplicaPlay& row, std::ostream* out) {
    *out << row.name;
}

bool is_verbose() {
    return std::getenv("ASHLAR_SIM_VERBOSE") != nullptr;
}

void let_engines_compact(ReplicaStage& stage) {
    for (int round = 0; round < 20; ++round) {
        stage.fill(4, 4'000);
        stage.wait(seconds(1));
    }
}

void let_a_replica_miss_a_remove(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    stage.withhold<wire::WriteRequest>({0});
    stage.require(1, stage.order(port::Call::remove, Level::quorum));
    stage.wait(seconds(3));
    stage.withhold_nothing();
}

namespace {

/// The name of the first invariant that the last play has violated, or an empty string.
std::string first_violation;

ReplicaStage::Outcome perform(const ReplicaPlay& row, Sabotage bug) {
    // Continue after violated invariants, to show that the play itself detects the bug.
    first_violation.clear();
    kit::on_broken_invariant = [](const char* name, kit::SourceLine) {
        if (first_violation.empty()) first_violation = name;
    };
    ReplicaStage stage(row.cast, bug, is_verbose());
    row.play(stage);
    kit::on_broken_invariant = kit::stop_at_invariant;
    return stage.outcome();
}

}  // namespace

TEST_P(ReplicaPlays, PassWithTheRealCode) {
    const auto outcome = perform(GetParam(), Sabotage::none);
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
    EXPECT_EQ(first_violation, "");
}

TEST_P(ReplicaPlays, DetectTheInjectedBug) {
    const ReplicaPlay& row = GetParam();
    const auto outcome = perform(row, row.bug);
    if (row.complaint == nullptr || outcome.trouble.find(row.complaint) == std::string::npos) {
        EXPECT_NE(outcome.anomaly, "");
        EXPECT_EQ(outcome.trouble, "");
    }
    EXPECT_NE(first_violation.find(row.invariant), std::string::npos) << first_violation;
}

}  // namespace ashlar::sim
