// Answers `ashlar node safe-to-stop`.
//
// Gossip is seconds old, and a node that has just crashed still counts as alive there. Each check therefore asks every
// member for its condition, and relies only on those that respond. A member whose disk hangs still responds, so each
// one first has to complete a sync.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <set>

#include "node/internals.h"
#include "server/inspect/stop_risks.h"

namespace ashlar::server {

class StopCheck final : public node::Module {
public:
    StopCheck(const node::Metadata& metadata, const node::Peers& peers, const node::Storage& storage,
              const node::Controls& controls)
        : metadata_(metadata),
          peers_(peers),
          storage_(storage),
          hints_(controls.hints),
          block_repair_(controls.block_repair) {}

    /// Returns whether a disk sync that began at or after the given time has completed. If none has, the function
    /// starts one.
    using DiskTest = std::function<bool(Instant)>;
    void test_disk_with(DiskTest test) { disk_confirms_ = std::move(test); }

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    wire::MessageTypes messages() const override { return wire::types_of<ConditionRequest, ConditionResponse>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId node) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    void close(const port::Turn& turn) override;

private:
    struct Survey {
        port::Ticket ticket;
        CheckStop call;
        wire::Ref ref;
        Instant deadline;
        std::set<NodeId> awaited = {};
        std::map<NodeId, ConditionResponse> conditions = {};
    };

    /// A request for this node's condition that waits for a sync. It may come from this node itself.
    struct Inquiry {
        NodeId from;
        wire::Ref ref;
        Instant arrived;
    };

    void respond(const port::Turn& turn, const Inquiry& inquiry, bool disk_hangs);
    void note_condition(NodeId from, const ConditionResponse& condition);
    ConditionResponse own_condition(wire::Ref ref) const;
    std::vector<SurveyedMember> members_of(const Survey& survey) const;
    Result<void> mark_targets(const CheckStop& call, std::vector<SurveyedMember>& members) const;
    Result<StopReport> report_of(const Survey& survey) const;

    const node::Metadata metadata_;
    const node::Peers peers_;
    const node::Storage storage_;
    const handoff::Hints& hints_;
    const repair::BadBlockRepair& block_repair_;
    std::list<Survey> surveys_;  ///< Oldest first.
    std::list<Inquiry> inquiries_;
    DiskTest disk_confirms_ = [](Instant) { return true; };
    Instant pumped_at_{0};
    std::uint64_t ref_ = 0;
};

}  // namespace ashlar::server
