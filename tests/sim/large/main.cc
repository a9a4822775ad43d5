// ashlar-sim-large runs a cluster of up to thousands of complete nodes in virtual time, and reports their network
// traffic and CPU time.
#include <algorithm>
#include <bit>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "large/scenario.h"

namespace ashlar::sim::large {
namespace {

constexpr const char* usage =
    "usage: ashlar-sim-large [OPTION]...\n"
    "Simulates a cluster without clients on links of 1 Gbit/s. The exit code is 1 if it misses a target.\n"
    "  --nodes N              7 to 4000; the default is 1000\n"
    "  --partitions N         a power of two; the default is at least 32 for each node, and at least 1024\n"
    "  --idle SECONDS         how long the cluster is idle; the default is 30\n"
    "  --racks N              spreads the machines over this many racks\n"
    "  --nodes-per-machine N  runs this many nodes on each machine\n"
    "  --replicator NAME      selects the replicator plugin\n"
    "  --detector NAME        selects the failure detector plugin\n"
    "  --seed N               selects the node IDs, all random choices and the nodes that are killed\n"
    "  --charge-cpu           lets each node's CPU time pass in virtual time too, so that runs differ\n"
    "  --own-lists            lets each node compute its preference lists, instead of sharing them\n"
    "  --verbose              prints the first node's log, and the traffic by type of message\n"
    "  --without PHASE        leaves out idle, table, join, kill, proposer or third; may be repeated\n";

bool read_number(View text, std::uint32_t least, std::uint32_t most, std::uint32_t& out) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
    return error == std::errc{} && end == text.data() + text.size() && least <= out && out <= most;
}

bool read_option(View name, View value, Options& out) {
    std::uint32_t number = 0;
    if (name == "--nodes") return read_number(value, 7, 4000, out.nodes);
    if (name == "--partitions") return read_number(value, 1, 1 << 20, out.partitions);
    if (name == "--racks") return read_number(value, 1, 4000, out.racks);
    if (name == "--nodes-per-machine") return read_number(value, 1, 64, out.nodes_per_machine);
    if (name == "--idle" && read_number(value, 1, 86'400, number))
        out.idle = seconds(number);
    else if (name == "--seed" && read_number(value, 0, UINT32_MAX, number))
        out.seed = number;
    else if (name == "--replicator")
        out.replicator = value;
    else if (name == "--detector")
        out.detector = value;
    else if (name == "--without" && std::any_of(Scenario::phases.begin() + 1, Scenario::phases.end(),
                                                [&](const Scenario::Phase& phase) { return phase.name == value; }))
        out.without.emplace(value);
    else
        return false;
    return true;
}

std::optional<Options> parse(const std::vector<View>& words) {
    Options out;
    for (std::size_t at = 0; at < words.size(); ++at) {
        if (words[at] == "--charge-cpu")
            out.charges_cpu = true;
        else if (words[at] == "--own-lists")
            out.shares_lists = false;
        else if (words[at] == "--verbose")
            out.verbose = true;
        else if (at + 1 < words.size() && read_option(words[at], words[at + 1], out))
            ++at;
        else
            return std::nullopt;
    }
    if (out.partitions == 0) out.partitions = std::max(1024u, std::bit_ceil(32 * out.nodes));
    return out;
}

}  // namespace
}  // namespace ashlar::sim::large

int main(int count, char** given) {
    using namespace ashlar::sim::large;
    const std::vector<ashlar::View> words(given + 1, given + count);
    if (words.size() == 1 && (words[0] == "--help" || words[0] == "-h")) return std::fputs(usage, stdout), 0;
    const std::optional<Options> options = parse(words);
    if (!options) return std::fputs(usage, stderr), 2;
    std::printf("%u nodes, %u partitions, seed %llu\n", options->nodes, options->partitions,
                static_cast<unsigned long long>(options->seed));
    return Scenario(*options).run() ? 0 : 1;
}
