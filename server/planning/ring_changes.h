// Handles operators' requests to plan, commit, pause and cancel ring changes.
//
// Planning changes nothing and runs on a worker thread (see plan_draft.h). The node remembers its recent plans by
// number, and a commit refers to one of them. The commit is refused if the cluster metadata has changed in the
// meantime. Use the class only on the event loop.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "access/guard.h"
#include "balance/load_survey.h"
#include "balance/ring_mover.h"
#include "ledger/agreed.h"
#include "node/interfaces.h"
#include "server/planning/agreement_check.h"
#include "server/planning/capacity_watch.h"
#include "server/planning/forced_removals.h"
#include "server/planning/machine_claims.h"
#include "server/planning/move_estimate.h"
#include "server/planning/named_edits.h"
#include "server/planning/named_machines.h"
#include "server/planning/only_copies.h"
#include "server/planning/plan_draft.h"
#include "server/planning/rebuild_estimates.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

class RingChanges final : public node::Module {
public:
    RingChanges(const balance::RingMover& mover, balance::LoadSurvey& survey, CapacityWatch& capacity,
                const ForcedRemovals& removals, const node::Metadata& metadata)
        : parts_(mover.parts()),
          names_(parts_.changes, parts_.members),
          agreement_(parts_.changes, parts_.members),
          mover_(mover),
          survey_(survey),
          capacity_(capacity),
          removals_(removals),
          guard_(metadata.guard),
          catalogue_(metadata.catalogue) {}

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    void pump(const port::Turn& turn) override;

private:
    struct Planned {
        std::uint64_t plan = 0;
        balance::RingEdit edit;
        std::vector<std::string> allow;
        std::shared_ptr<const balance::WantedRing> wanted;
    };
    const ledger::Agreed& agreed() const { return parts_.changes.state().agreed; }
    void handle(const port::Turn& turn, const port::AdminRequest& request, const RingRequest& asked);
    void plan(const port::Turn& turn, const port::AdminRequest& request, RingRequest asked,
              const std::vector<balance::MeasuredNode>& measured);
    Result<PlanInputs> inputs_of(const RingRequest& asked, const std::vector<balance::MeasuredNode>& measured) const;
    std::map<NodeId, NodeSnapshot> snapshots(const balance::RingEdit& edit) const;
    /// Checks a draft against the present state of the cluster, completes its report, and remembers it for a commit.
    Result<void> offer(PlanDraft& draft, const RingRequest& asked);
    NamedMachines machines() const { return {parts_.changes, parts_.members}; }
    std::vector<HotKeyReport> hot_keys() const;
    std::vector<LostKeys> lost_keys(const balance::RingEdit& edit, const DataSpread& spread, AtStake what) const;
    /// Checks that enough nodes are up to agree on the edit, and that it loses no data unless the operator has allowed
    /// the loss.
    Result<void> check(const balance::RingEdit& edit, const DataSpread& spread,
                       const std::vector<std::string>& allow) const;
    void commit(const port::Turn& turn, const port::AdminRequest& request, std::uint64_t plan);
    void cancel(const port::Turn& turn, const port::AdminRequest& request);
    std::vector<std::string> warnings_of(const PlanDraft& draft) const;
    /// Proposes a change of the cluster metadata and replies with the new status. On success, `planned` is removed from
    /// the remembered plans.
    void change(const port::Turn& turn, const port::AdminRequest& request,
                std::function<Result<void>(ledger::Agreed&)> edit, const Planned* planned = nullptr);
    RingReport status() const;
    void observe_rebalancing();
    void estimate_time_left(RingReport& report) const;
    /// Sends the report as the reply, omitting the hot keys of tables that the user may not read.
    void send_report(const port::Turn& turn, const port::AdminRequest& request, RingReport report) const;

    const balance::RingMover::Parts& parts_;
    NamedEdits names_;
    AgreementCheck agreement_;
    const balance::RingMover& mover_;
    balance::LoadSurvey& survey_;
    CapacityWatch& capacity_;
    const ForcedRemovals& removals_;
    MachineClaims claims_;
    access::Guard& guard_;
    const tables::Catalogue& catalogue_;
    std::deque<Planned> planned_;  ///< The remembered plans, oldest first.
    std::size_t drafting_ = 0;
    MoveEstimate estimate_;
    std::uint64_t estimated_plan_ = 0;
    RebuildEstimates rebuilds_{parts_.changes, parts_.members};
    Instant observed_at_{0};
};

}  // namespace ashlar::server
