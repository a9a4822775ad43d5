// Answers `ashlar node safe-to-stop`.
//
// Gossip is seconds old, and a node that has just crashed still counts as alive there. Each check therefore asks every
// member for its condition, and relies only on those that respond. Members of earlier releases cannot be asked, so
// their gossip is used while it is recent. A member whose disk hangs still responds, so each one first has to complete
// a sync.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <set>

#include "node/module.h"
#include "node/services.h"
#include "server/inspect/stop_risks.h"

namespace ashlar::server {

class StopCheck final : public node::Module {
public:
    explicit StopCheck(const node::Services& node) : node_(node) {}

    /// A function that returns whether the disk has completed a sync that began at the given moment or later, and that
    /// starts a sync otherwise.
    using DiskTest = std::function<bool(Instant)>;
    void test_disk_with(DiskTest test) { disk_confirms_ = std::move(test); }

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId node) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    void close(const port::Turn& turn) override;

private:
    struct Survey {
        port::Ticket ticket;
        port::CheckStop call;
        wire::Ref ref;
        Instant deadline;
        std::set<NodeId> awaited = {};
        std::map<NodeId, wire::ConditionResponse> conditions = {};
    };

    /// A request for this node's condition that waits for a sync. It may come from this node itself.
    struct Inquiry {
        NodeId from;
        wire::Ref ref;
        Instant arrived;
    };

    void respond(const port::Turn& turn, const Inquiry& inquiry, bool disk_hangs);
    void note_condition(NodeId from, const wire::ConditionResponse& condition);
    wire::ConditionResponse own_condition(wire::Ref ref) const;
    std::vector<SurveyedMember> members_of(const Survey& survey, Instant now) const;
    Result<void> mark_targets(const port::CheckStop& call, std::vector<SurveyedMember>& members) const;
    Result<port::StopReport> report_of(const Survey& survey, Instant now) const;

    const node::Services node_;
    std::list<Survey> surveys_;  ///< Oldest first.
    std::list<Inquiry> inquiries_;
    DiskTest disk_confirms_ = [](Instant) { return true; };
    Instant pumped_at_{0};
    std::uint64_t ref_ = 0;
};

}  // namespace ashlar::server
