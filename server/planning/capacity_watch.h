// Samples the members' load and advises how many nodes each data centre needs (see capacity_advice.h).
//
// Every node computes the advice independently from gossip, so any node can answer and no history is lost when one
// fails. Use the class only on the event loop.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "node/module.h"
#include "ring/replicators.h"
#include "server/planning/autoscaler_targets.h"
#include "server/planning/capacity_advice.h"
#include "server/planning/named_edits.h"

namespace ashlar::server {

class CapacityWatch final : public node::Module {
public:
    CapacityWatch(const ledger::Changes& changes, const member::Members& members, const ring::Replicators& replicators,
                  Log& log)
        : changes_(changes), members_(members), replicators_(replicators), log_(log), names_(changes, members) {}

    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override { return look_at_; }
    /// Returns the advice for each data centre, or an empty list before the cluster has a ring. It never advises
    /// removing a node that a running autoscaler with other rules would keep.
    std::vector<CapacityAdvice> advice(const CapacityRules& rules) const;
    /// The rules of the autoscaler if one is running, and otherwise the defaults.
    CapacityRules rules_in_use() const { return targets_.latest(); }
    /// Returns the advice under the rules in use, with the autoscaler's note for each data centre appended.
    std::vector<CapacityAdvice> status() const;

    /// Sets the function that says what slow requests waited for, which the advice then mentions.
    void explain_slowness(std::function<std::string()> cause) { slow_cause_ = std::move(cause); }

    /// Replaces the autoscaler's note. The note is kept only on this node.
    Result<void> keep(AutoscaleNote note, Instant now);
    const AutoscaleNote& note() const { return note_; }
    /// Uses the autoscaler's rules for the status, the log and the metrics. They apply for the time `lasts`.
    void follow(const std::string& autoscaler, const CapacityRules& rules, Instant now, Duration lasts) {
        targets_.renew(autoscaler, rules, now, lasts);
    }

private:
    struct Watched {
        CapacityHistory history;
        std::optional<CapacityAdvice> said;  ///< The advice that was last logged.
    };
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Whether each data centre has replicas of its own.
    bool has_datacentres() const;
    void log_advice(const CapacityAdvice& advice);
    CapacityGroup group(const std::string& datacentre) const;
    std::string hot_key_of(const wire::RosterEntry& entry) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    const ring::Replicators& replicators_;
    Log& log_;
    NamedEdits names_;
    std::function<std::string()> slow_cause_;
    std::map<std::string, Watched> watched_;  ///< Indexed by data centre, or by "" for the whole cluster.
    Instant look_at_{0};
    AutoscaleNote note_;
    Instant noted_at_{0};
    AutoscalerTargets targets_;
};

}  // namespace ashlar::server
