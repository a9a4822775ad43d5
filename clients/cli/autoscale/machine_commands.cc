#include "autoscale/machine_commands.h"

#include "autoscale/next_step.h"

namespace ashlar::cli::autoscale {

Result<Done> MachineCommands::start(const std::string& command, bool adds, const std::string& node,
                                    const std::string& datacentre, const std::string& rack,
                                    std::optional<std::int64_t> created_after) {
    const Environment environment = {{"ASHLAR_NODE", node},
                                     {"ASHLAR_DATACENTRE", datacentre},
                                     {"ASHLAR_RACK", rack},
                                     {"ASHLAR_CREATED_AFTER", created_after ? std::to_string(*created_after) : ""}};
    auto child = Child::start({"/bin/sh", "-c", command}, environment, Child::Pipes::in);
    if (!child) return child.failure();
    child->close_in();
    running_.push_back(Running{node, adds, Clock::now(), std::move(*child)});
    return Done{};
}

std::vector<MachineCommands::Ended> MachineCommands::ended() {
    std::vector<Ended> out;
    for (Running& one : running_) {
        const auto after = std::chrono::duration_cast<std::chrono::seconds>(Clock::now() - one.since);
        if (one.child.has_ended()) {
            const bool well = one.child.finish();
            out.push_back({one.node, one.adds, well, one.child.how() + " after " + time_text(after.count())});
        } else if (after >= longest_) {
            one.child = Child();  // Kills the command's process group.
            out.push_back({one.node, one.adds, false, "with a timeout after " + time_text(after.count())});
        } else {
            continue;
        }
        one.node.clear();
    }
    std::erase_if(running_, [](const Running& one) { return one.node.empty(); });
    return out;
}

}  // namespace ashlar::cli::autoscale
