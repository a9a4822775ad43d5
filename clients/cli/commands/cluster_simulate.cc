// The command `cluster simulate` evaluates a hypothetical cluster by running ashlard with its real plugins.
#include <algorithm>
#include <bit>
#include <charconv>
#include <map>

#include "arguments/argument_values.h"
#include "ashlar_constants.h"
#include "commands/cluster.h"
#include "commands/ring_text.h"
#include "common/child.h"
#include "common/daemon_program.h"
#include "connection/session.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

/// The description of the hypothetical cluster.
struct RingSimulation {
    int nodes = 3, datacentres = 1, racks = 1;
    int join = 0, leave = 0;
    int replicas = 3;
    std::int32_t level = thrift::g_ashlar_constants.LEVEL_QUORUM;
    std::string lose;                   ///< The failure to simulate: node, rack or dc. Empty for none.
    std::vector<std::string> settings;  ///< Node settings of the form NAME=VALUE.
    std::string daemon;                 ///< The path of ashlard. If empty, the one installed with this program.
    bool today = false;                 ///< Starts from the running cluster.
};

/// The minimum number of partitions per node that docs/install.md recommends.
constexpr unsigned partitions_per_node = 32;
constexpr unsigned usual_partitions = 1024;
constexpr std::string_view partitions_setting = "partitioner.equal_partitions.partitions=";

std::string simulated_ring(const RingSimulation& wanted) {
    const int lost = wanted.lose.empty() ? 0 : wanted.lose == "node" ? 1 : wanted.lose == "rack" ? 2 : 3;
    std::string out;
    for (const auto& [name, number] : {std::pair{"nodes", wanted.nodes}, std::pair{"datacentres", wanted.datacentres},
                                       std::pair{"racks", wanted.racks}, std::pair{"joining", wanted.join},
                                       std::pair{"leaving", wanted.leave}, std::pair{"replicas", wanted.replicas},
                                       std::pair{"level", static_cast<int>(wanted.level)}, std::pair{"lost", lost}})
        out += (out.empty() ? "" : ",") + std::string(name) + "=" + std::to_string(number);
    return out;
}

/// Returns suitable defaults for such a cluster followed by the user's settings, so that --set overrides the defaults.
std::vector<std::string> simulated_settings(const RingSimulation& wanted) {
    const auto nodes = static_cast<unsigned>(std::max(wanted.nodes, wanted.nodes + wanted.join - wanted.leave));
    std::vector<std::string> out{
        std::string(partitions_setting) +
        std::to_string(std::max(usual_partitions, std::bit_ceil(nodes * partitions_per_node)))};
    if (wanted.datacentres > 1) out.emplace_back("replicator.use=datacentre_aware");
    out.insert(out.end(), wanted.settings.begin(), wanted.settings.end());
    return out;
}

std::string share_text(double ppm) {
    char text[32];
    std::snprintf(text, sizeof text, ppm < 10'000 && ppm > 0 ? "%.2f%%" : "%.1f%%", ppm / 10'000);
    return text;
}

using Figures = std::map<std::string, std::int64_t>;

void print_simulation(const RingSimulation& wanted, Figures& found, const std::string& lost, Output& out) {
    const auto share = [&](const char* name) { return share_text(static_cast<double>(found[name])); };
    const auto ratio = [&](const char* name) { return ratio_text(found[name]); };
    out.line("each node stores " + share("least_held_ppm") + " to " + share("most_held_ppm") + " of the keys, in " +
             std::to_string(found["partitions"]) + " partitions");
    out.line("busiest node relative to the mean: " + ratio("busiest_over_mean_milli"));
    out.line("survives the loss of: " + loss_text(found["survives_nodes"], found["survives_racks"]));
    if (wanted.join + wanted.leave > 0)
        out.line("the change moves " + share("moved_ppm") + " of the data (" + ratio("moved_over_least_milli") +
                 " times the minimum)");
    if (!lost.empty())
        out.line("without " + lost + ": reads fail for " + share("reads_refused_ppm") +
                 " of the keys, and writes for " + share("writes_refused_ppm"));
}

Exit simulate_today(const RingSimulation& wanted, Session& session) {
    if (wanted.join + wanted.leave == 0)
        return session.fail(misused("--today requires a change, such as --join 3 or --leave 1"));
    thrift::ChangeRingRequest request;
    request.action = "plan";
    request.__set_imagined_join(wanted.join);
    request.__set_imagined_leave(wanted.leave);
    return change_ring(request, session);
}

Exit run(const RingSimulation& wanted, Session& session) {
    if (wanted.today) return simulate_today(wanted, session);
    const std::string program = daemon_program(wanted.daemon);
    std::vector<std::string> words{program, "--simulate-ring", simulated_ring(wanted)};
    for (const std::string& setting : simulated_settings(wanted)) words.insert(words.end(), {"--set", setting});
    auto child = Child::start(words, {}, Child::Pipes::out);
    if (!child) return session.fail(child.failure());
    std::string printed;
    constexpr std::size_t piece = 4096;
    for (std::string more = child->read(piece); !more.empty(); more = child->read(piece)) printed += more;
    if (!child->finish())
        return session.fail(
            failed(program + " ended " + child->how() + "; if it was not found, give its path with --ashlard"));
    Figures found;
    std::string lost;
    for (std::size_t at = 0; at < printed.size();) {
        const std::size_t end = std::min(printed.find('\n', at), printed.size());
        const std::string line = printed.substr(at, end - at);
        at = end + 1;
        const std::size_t space = std::min(line.find(' '), line.size() - 1);
        const std::string name = line.substr(0, space), value = line.substr(space + 1);
        if (name == "lost")
            lost = value;
        else
            std::from_chars(value.data(), value.data() + value.size(), found[name]);
    }
    if (!session.json) {
        print_simulation(wanted, found, lost, session.out);
        return Exit::ok;
    }
    auto document = json_document();
    for (const auto& [name, value] : found) document[name] = value;
    if (!lost.empty()) document["lost"] = lost;
    session.document(document);
    return Exit::ok;
}

}  // namespace

void add_cluster_simulate(Verb& ashlar) {
    Verb& verb =
        ashlar.verb("cluster").verb("simulate", "Estimate the balance and fault tolerance of a hypothetical cluster");
    auto& asked = verb.does<RingSimulation>(run);
    verb.timeout_ms = ring_agree_ms;
    constexpr std::int64_t nodes_max = 1000;
    verb.option("--today", &asked.today, "Start from the running cluster instead of a hypothetical one");
    verb.number("--nodes", asked.nodes, "Total number of nodes in all data centres", 1, nodes_max).excludes("--today");
    verb.number("--dcs", asked.datacentres, "Number of data centres", 1, nodes_max).excludes("--today");
    verb.number("--racks", asked.racks, "Number of racks per data centre", 1, nodes_max).excludes("--today");
    verb.number("--join", asked.join, "Number of nodes to add", 0, nodes_max);
    verb.number("--leave", asked.leave, "Number of nodes to remove", 0, nodes_max);
    verb.number("--replicas", asked.replicas, "Replication factor, per data centre if there are several", 1, nodes_max)
        .excludes("--today");
    const auto level = [&asked](const std::string& typed) -> std::optional<Failure> {
        asked.level = level_of(typed).value_or(0);
        if (asked.level != 0) return std::nullopt;
        return misused("--level " + typed +
                       " is not one of one, two, three, quorum, all, local_one, local_quorum, each_quorum");
    };
    verb.parsed("--level", level, "Consistency level of reads and writes (default: quorum)").excludes("--today");
    verb.option("--lose", &asked.lose, "Failure to simulate: node, rack or dc")
        .one_of({"node", "rack", "dc"})
        .excludes("--today")
        .offers(Offers::listed);
    verb.option("--set", &asked.settings, "Override a node setting, such as partitioner.use=ordered (repeatable)");
    verb.daemon(asked.daemon);
}

}  // namespace ashlar::cli
