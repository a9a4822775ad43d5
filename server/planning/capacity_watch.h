// Watches how busy the members are, and says how many nodes each data centre needs (capacity_advice.h).
//
// Every node does so by itself, from gossip: any of them can answer, and nothing is lost when one fails. Loop only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "balance/named_edits.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "node/module.h"
#include "ring/replicators.h"
#include "server/planning/capacity_advice.h"

namespace ashlar::balance {

class CapacityWatch final : public node::Module {
public:
    CapacityWatch(const ledger::Changes& changes, const member::Members& members, const ring::Replicators& replicators,
                  Log& log)
        : changes_(changes), members_(members), replicators_(replicators), log_(log), names_(changes, members) {}

    void pump(const port::Turn& turn) override;
    Instant due() const override { return look_at_; }
    /// One for each data centre; none before there is a ring.
    std::vector<port::CapacityAdvice> advice(const port::CapacityRules& rules) const;
    /// The advice by the usual rules, each with what autoscale says there.
    std::vector<port::CapacityAdvice> status() const;

    /// `cause` supplies CapacityGroup::slow_cause.
    void explain_slowness(std::function<std::string()> cause) { slow_cause_ = std::move(cause); }

    /// In place of the last one. Only this node knows it.
    Result<void> keep(port::AutoscaleNote note, Instant now);
    const port::AutoscaleNote& note() const { return note_; }

private:
    struct Watched {
        CapacityHistory history;
        std::optional<port::CapacityAdvice> said;  ///< in the log, last
    };
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Whether each data centre has replicas of its own.
    bool has_datacentres() const;
    void tell(const port::CapacityAdvice& advice);
    CapacityGroup group(const std::string& datacentre) const;
    std::string hot_key_of(const wire::RosterEntry& entry) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    const ring::Replicators& replicators_;
    Log& log_;
    NamedEdits names_;
    std::function<std::string()> slow_cause_;
    std::map<std::string, Watched> watched_;  ///< by data centre; "": the whole cluster
    Instant look_at_{0};
    port::AutoscaleNote note_;
    Instant noted_at_{0};
};

}  // namespace ashlar::balance
