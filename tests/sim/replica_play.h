// What the plays in replica_plays_test.cc and cluster_plays_test.cc share. Each play is run twice: it must pass with
// the real code, and it must detect its injected bug. ASHLAR_SIM_VERBOSE=1 prints every event.
//
// Machines 0, 1 and 2 are the key's replicas, and the following ones may join if the play has newcomers.
#pragma once

#include <gtest/gtest.h>

#include "replica_stage.h"

namespace ashlar::sim {

struct ReplicaPlay {
    const char* name;
    Sabotage bug;
    void (*play)(ReplicaStage&);
    ReplicaStage::Cast cast{};
    /// If the simulator may complain of the bug before the play sees a wrong result, this is a part of that complaint.
    const char* complaint = nullptr;
    /// If the bug violates one of the kernel's invariants, this is a part of the name of the first that it violates.
    const char* invariant = "";
};

#define REPLICA_PLAY(bug, ...) (ReplicaPlay{#bug, Sabotage::bug, __VA_ARGS__})

void PrintTo(const ReplicaPlay& row, std::ostream* out);

class ReplicaPlays : public testing::TestWithParam<ReplicaPlay> {};

/// After this time, all nodes have marked a dead node as down.
inline constexpr Duration found_down = seconds(20);

bool is_verbose();
/// Writes other keys until the engines have compacted, which is when they drop tombstones.
void let_engines_compact(ReplicaStage& stage);
/// Stores the key on all replicas, and removes it from all but machine 0.
void let_a_replica_miss_a_remove(ReplicaStage& stage);

}  // namespace ashlar::sim
