// The loop of `ashlar cluster autoscale --statefulset`, which gathers the facts and carries out scale_decision.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "autoscale/operator.h"
#include "kubernetes/objects.h"
#include "kubernetes/pod_nodes.h"
#include "kubernetes/scale_decision.h"

namespace ashlar::cli::kubernetes {

class Scaler {
public:
    Scaler(const autoscale::Wanted& wanted, const Release& release, ApiServer server, Session& session,
           autoscale::Operator::LogWriter log_line);

    /// Polls once and carries out the step that is due. Returns true if pods are about to come or go, so that the next
    /// poll should follow soon.
    bool look();
    /// Tells the nodes that this autoscaler's targets no longer apply. Call this after the last look().
    void withdraw_targets();

private:
    Result<ScaleFacts> gather();
    /// Returns the value of ScaleFacts::attended.
    std::optional<int> find_attended(const autoscale::Seen& seen) const;
    /// Returns the cluster's state, if a member responds.
    std::optional<autoscale::Seen> see();
    void recall();
    Result<Done> carry_out(const ScaleStep& step, const ScaleFacts& facts);
    /// Sends the members the problem to show in their status, and the state to keep for the next autoscaler.
    void leave_note(const std::string& problem);
    void log_line(const std::string& sentence);

    const autoscale::Wanted& wanted_;
    Release release_;
    Objects objects_;
    PodNodes nodes_;
    Output& out_;
    autoscale::Operator::LogWriter log_;
    ScaleDecision decision_;
    autoscale::TargetsNotice targets_{wanted_.rules, wanted_.look_every_s};
    std::string peer_;                  ///< The member that responded at the latest poll.
    std::string datacentre_;            ///< The key under which the nodes show a problem.
    std::vector<std::string> running_;  ///< The pods of the members that were up at the latest poll.
    bool has_recalled_ = false;
    thrift::AutoscaleNote noted_;
    std::int64_t note_again_ = 0;
    std::string last_logged_;
};

}  // namespace ashlar::cli::kubernetes
