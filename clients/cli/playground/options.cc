#include "playground/options.h"

#include <algorithm>

#include "output/byte_text.h"

namespace ashlar::cli {

std::optional<Failure> finish_playground(const TypedPlayground& typed, Playground& out) {
    // With --open but no --waiting, add spare nodes by default, so that the console can show autoscaling.
    const bool shows_all = typed.open && !typed.waiting && typed.addresses.empty() && typed.datacentres > 0;
    if (typed.machines != 0 && (typed.nodes < typed.machines || typed.nodes % typed.machines != 0))
        return misused("--machines " + std::to_string(typed.machines) + " does not divide " +
                       std::to_string(typed.nodes) + " nodes evenly: try --nodes " +
                       std::to_string(2 * typed.machines));
    const int together = typed.machines == 0 ? 1 : typed.nodes / typed.machines;
    const int shown_waiting = std::max(3, together);
    const int waiting =
        shows_all
            ? std::clamp(playground_nodes_max / typed.datacentres - typed.nodes, 0, shown_waiting) / together * together
            : typed.waiting.value_or(0);
    if (waiting % together != 0)
        return misused("--waiting must be a multiple of " + std::to_string(together) +
                       ", the number of nodes on each machine");
    const std::int64_t each = std::int64_t{typed.nodes} + waiting;
    if (typed.nodes < 1 || typed.datacentres < 1 || waiting < 0 || each > playground_nodes_max ||
        each * typed.datacentres > playground_nodes_max) {
        return misused("the total number of nodes, (--nodes + --waiting) times --dcs, must be from 1 to " +
                       std::to_string(playground_nodes_max));
    }
    if (typed.prepare && typed.keep.empty())
        return misused("--prepare requires --keep, the directory to write the files to");
    if (typed.prepare && (typed.load || !typed.scale.empty()))
        return misused("--prepare does not start any nodes, so it cannot be combined with --load or --scale");
    if (typed.open && (typed.prepare || typed.secure))
        return misused(
            "--open cannot be combined with --prepare or --secure: it needs running nodes that a browser can reach "
            "without a certificate");
    if (!typed.scale.empty() && typed.scale != "auto")
        return misused("--scale " + typed.scale + " is not valid: the only mode is auto");
    if (!typed.scale.empty() && waiting == 0)
        return misused("--scale auto requires spare nodes to add, for example --waiting 3");
    std::string_view rest = typed.addresses;
    while (!rest.empty()) {
        std::string_view one = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(rest.size(), one.size() + 1));
        one = trimmed(one);
        out.addresses.emplace_back(one);
        bool again = std::count(out.addresses.begin(), out.addresses.end(), one) > 1;
        if (one.empty() || again) return misused("--addresses must list a different address for each node");
    }
    const auto all = static_cast<std::size_t>(each * typed.datacentres);
    if (!out.addresses.empty() && out.addresses.size() != all) {
        return misused("--addresses lists " + std::to_string(out.addresses.size()) + ", but there are " +
                       std::to_string(all) + " nodes");
    }
    for (const std::string& setting : typed.settings) {
        auto sign = setting.find('='), dot = setting.find('.');
        if (sign == std::string::npos || dot == std::string::npos || dot == 0 || dot > sign || dot + 1 == sign) {
            return misused("--set " + setting + " is not of the form NAME=VALUE (example: sync.mode=interval)");
        }
        std::string name = setting.substr(0, sign);
        for (std::string_view own : {"cluster.seeds", "cluster.initial_size", "cluster.expect", "node.name",
                                     "node.data_directory", "node.datacentre", "node.rack", "node.machine",
                                     "listen.clients", "listen.admin", "listen.peers", "listen.background"}) {
            if (name == own)
                return misused("--set " + name + " is not allowed: the playground chooses this setting for each node");
        }
        out.settings.emplace_back(name, setting.substr(sign + 1));
    }
    out.nodes = typed.nodes;
    out.machines = typed.machines;
    out.waiting = waiting;
    out.any_waiting = typed.open && !typed.waiting && typed.scale.empty();
    out.scales = !typed.scale.empty() || (shows_all && waiting > 0);
    out.load = typed.load || typed.open;
    out.open = typed.open;
    out.secure = typed.secure;
    out.datacentres = typed.datacentres;
    out.keep = typed.keep;
    out.daemon = typed.daemon;
    out.prepare = typed.prepare;
    return std::nullopt;
}

}  // namespace ashlar::cli
