// The loop of `ashlar cluster autoscale`: asks what the traffic needs, and does what an operator would do by hand.
//
// A playground runs the same one. One thread.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/machine_commands.h"
#include "autoscale/next_step.h"
#include "autoscale/whole_machines.h"
#include "connection/session.h"

namespace ashlar::cli::autoscale {

/// What its command line asks for.
struct Wanted {
    thrift::CapacityRules rules;
    int most = 0;
    std::string add_command, remove_command;
    std::int64_t replace_dead_after_s = 0;
    std::int64_t look_every_s = 15;
    bool dry_run = false;
};

/// What the cluster says of itself now. The advice is by these rules.
Result<Seen> see(Session& session, const thrift::CapacityRules& rules);

class Operator {
public:
    using Say = std::function<void(const std::string& sentence)>;
    using Return = std::function<void(const std::string& node)>;

    /// `say` is told each sentence once. `give_back` gets what has left. Without it the command for that is run, or
    /// people are told that they may stop the machine.
    Operator(const Wanted& wanted, Session& session, Say say, Return give_back = nullptr);

    /// Looks once, and takes the steps that are due. Gives what it saw.
    std::optional<Seen> look();

private:
    void say(const std::string& sentence);
    /// Takes over what a former autoscale has left with the nodes.
    void recall();
    /// Gives the nodes what they shall show in their status, and keep for the next autoscale.
    void leave_note(const Seen& seen);
    void only_tell(const std::vector<Step>& steps);
    void carry_out(const Step& step);
    void run_command(const std::string& command, bool adds, const Step& step);
    void change_members(const Step& step);

    const Wanted& wanted_;
    Session& session_;
    Say say_;
    Return give_back_;
    Autoscale next_;
    WholeMachines machines_;  ///< of the last look
    /// Its own clock and the time of day at one moment, so that the same memory always has the same text.
    const std::pair<std::int64_t, std::int64_t> clocks_;
    MachineCommands commands_;
    bool has_recalled_ = false;
    thrift::AutoscaleNote noted_;  ///< the last one
    std::int64_t note_again_ = 0;
    std::string said_;
    std::set<std::string> due_;  ///< a dry run: what it told at the last look
};

}  // namespace ashlar::cli::autoscale
