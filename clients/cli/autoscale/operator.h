// The loop of `ashlar cluster autoscale`, which fetches the capacity advice and does what an operator would do by hand.
//
// The playground uses the same loop. It runs on a single thread.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/claims_notice.h"
#include "autoscale/machine_commands.h"
#include "autoscale/next_step.h"
#include "autoscale/targets_notice.h"
#include "autoscale/whole_machines.h"
#include "connection/session.h"

namespace ashlar::cli::autoscale {

/// The options of `ashlar cluster autoscale`.
struct Wanted {
    thrift::CapacityRules rules;
    int most = 0;
    std::string add_command, remove_command;
    std::int64_t replace_dead_after_s = 0;
    std::int64_t look_every_s = 15;
    bool dry_run = false;
};

/// Fetches the cluster's current state, with capacity advice according to `rules`. It omits the claims of `autoscaler`.
Result<Seen> see(Session& session, const thrift::CapacityRules& rules, const std::string& autoscaler = {});

class Operator {
public:
    using LogWriter = std::function<void(const std::string& sentence)>;
    using Return = std::function<void(const std::string& node)>;

    /// `log_line` receives each message once. `give_back` is called to release the machine of each node that has left.
    /// If `give_back` is null, the operator's remove command is run instead. If there is no such command either, the
    /// log says that the machine can be stopped.
    Operator(const Wanted& wanted, Session& session, LogWriter log_line, Return give_back = nullptr);

    /// Polls the cluster once and carries out the steps that are due. Returns the cluster's state, if a node answered.
    std::optional<Seen> look();
    /// Tells the nodes that this autoscaler's targets and claims no longer apply. Call this after the last look().
    void withdraw();

private:
    /// Fetches the cluster's state, and passes over nodes that are cut off, behind or have left, as long as there are
    /// others. Its own connection would keep the machine of a node that has left.
    Result<Seen> poll();
    /// Polls the cluster and decides the steps that are due. Returns nothing if no node has answered.
    std::optional<std::vector<Step>> decide();
    std::vector<thrift::ChangeRingResponse> claim(const Claims& claims);
    void log_line(const std::string& sentence);
    /// Loads the state that an earlier autoscaler has stored on the nodes.
    void recall();
    /// Sends the nodes the problems to show in their status, and the state to keep for the next autoscaler.
    void leave_note(const Seen& seen);
    void log_dry_run(const std::vector<Step>& steps);
    void carry_out(const Step& step);
    void release(const Step& step);
    void run_command(const std::string& command, bool adds, const Step& step);
    void change_members(const Step& step);
    std::vector<thrift::ChangeRingResponse> tell_all(const thrift::ChangeRingRequest& request);

    const Wanted& wanted_;
    Session& session_;
    LogWriter log_;
    Return give_back_;
    Autoscale next_;
    WholeMachines machines_;    ///< The machines at the last poll.
    std::string only_contact_;  ///< If --admin names a single node, the name of that node or of its machine.
    /// The monotonic and the wall-clock time at startup. Converting times with this fixed pair ensures that an
    /// unchanged state is always serialised to the same text.
    const std::pair<std::int64_t, std::int64_t> clocks_;
    MachineCommands commands_;
    ClaimsNotice claims_;
    TargetsNotice targets_{wanted_.rules, wanted_.look_every_s, claims_.autoscaler()};
    Seen seen_;                       ///< The nodes at the last poll.
    std::set<std::string> attended_;  ///< The last value of Seen::attended.
    bool has_recalled_ = false;
    thrift::AutoscaleNote noted_;  ///< The last note that was sent or loaded.
    std::int64_t note_again_ = 0;
    std::string last_logged_;
    std::set<std::string> due_;  ///< In a dry run, the messages of the last poll, to avoid repeating them.
};

}  // namespace ashlar::cli::autoscale
