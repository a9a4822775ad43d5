// The part of planning that visits every partition: it computes the next ring, its statistics and its risks.
//
// The code is pure and works on a snapshot of the node's state, so that it can run on a worker thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "balance/load_survey.h"
#include "balance/ring_plan.h"
#include "server/planning/copy_bytes.h"
#include "server/planning/data_spread.h"
#include "server/planning/load_plan.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

/// What gossip says about a member, or about a node that the plan adds.
struct NodeSnapshot {
    std::string name;
    std::string machine;
    std::uint64_t data_bytes = 0;
    DiskUse disk;
    bool is_down = false;
};

struct PlanInputs {
    RingRequest asked;
    balance::RingEdit edit;
    ledger::Agreed state;
    /// The preference lists of the target ring in `state`.
    std::vector<std::shared_ptr<const ring::PreferenceLists>> lists;
    std::vector<balance::MeasuredNode> measured;
    std::map<NodeId, NodeSnapshot> nodes;
    std::string datacentre;  ///< The data centre of the node that computes the plan.
    TransferRate rate{};
};

struct PlanDraft {
    balance::RingEdit edit;
    balance::WantedRing wanted;
    RingReport report;  ///< Its plan number is 0 if there is nothing to commit.
    DataSpread spread;
    CopyBytes copies;
    /// Set only with an order-preserving partitioner: the total of the partition sizes that the members have measured.
    /// If it is far below the size of the data, the distribution of the keys is not known yet.
    std::optional<std::uint64_t> counted;
};

/// Whether the request is only a preview with hypothetical joins or removals.
inline bool is_imagined(const RingRequest& asked) {
    return asked.imagined_join + asked.imagined_leave != 0;
}

/// Computes a plan. Fails if the edit is invalid for the current ring, or has a risk that the request does not allow.
Result<PlanDraft> draft_plan(const PlanInputs& inputs, const Partitioner& partitioner,
                             const ring::Replicators& replicators);

}  // namespace ashlar::server
