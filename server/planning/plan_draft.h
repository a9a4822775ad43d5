// The part of a plan that visits every partition: the next ring, its figures and its risks.
//
// It works on a snapshot of the node's knowledge, so that it can run on a worker thread. Pure.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "balance/load_survey.h"
#include "balance/ring_plan.h"
#include "port/ring_request.h"
#include "server/planning/copy_bytes.h"
#include "server/planning/data_spread.h"
#include "server/planning/load_plan.h"

namespace ashlar::balance {

/// What gossip says about a member, or about a node that the plan adds.
struct NodeSnapshot {
    std::string name;
    std::string machine;
    std::uint64_t data_bytes = 0;
    DiskUse disk;
};

struct PlanInputs {
    port::RingRequest asked;
    RingEdit edit;
    ledger::Agreed state;
    std::vector<std::shared_ptr<const ring::PreferenceLists>> lists;  ///< of the wanted ring of `state`
    std::vector<MeasuredNode> measured;
    std::map<NodeId, NodeSnapshot> nodes;
    std::string datacentre;  ///< of the node that plans
};

struct PlanDraft {
    RingEdit edit;
    WantedRing wanted;
    port::RingReport report;  ///< Its plan number is 0 if there is nothing to commit.
    DataSpread spread;
    CopyBytes copies;
    /// If keys keep their order, the bytes whose place on the ring the members know.
    std::optional<std::uint64_t> counted;
};

/// Returns whether a request only asks what nodes that do not exist would change.
inline bool is_imagined(const port::RingRequest& asked) {
    return asked.imagined_join + asked.imagined_leave != 0;
}

/// Fails if the edit does not fit the state, or has a risk that the request does not allow.
Result<PlanDraft> draft_plan(const PlanInputs& inputs, const Partitioner& partitioner,
                             const ring::Replicators& replicators);

}  // namespace ashlar::balance
