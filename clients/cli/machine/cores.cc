#include "machine/cores.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <utility>

namespace ashlar::cli::machine {

std::vector<unsigned> by_nearness(std::vector<unsigned> processors, const std::string& root) {
    std::map<unsigned, std::pair<int, int>> places;  // Each CPU's socket and core.
    for (const unsigned processor : processors) {
        const std::string folder = root + "/sys/devices/system/cpu/cpu" + std::to_string(processor) + "/topology/";
        std::ifstream(folder + "physical_package_id") >> places[processor].first;
        std::ifstream(folder + "core_id") >> places[processor].second;
    }
    std::ranges::stable_sort(processors, {}, [&places](unsigned processor) { return places[processor]; });
    return processors;
}

std::vector<unsigned> processors_here(const std::string& root) {
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    std::vector<unsigned> out;
    if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return out;
    for (unsigned processor = 0; processor < CPU_SETSIZE; ++processor)
        if (CPU_ISSET(processor, &allowed)) out.push_back(processor);
    return by_nearness(std::move(out), root);
}

std::string cores_of(const std::vector<unsigned>& processors, std::size_t index, std::size_t nodes) {
    // A node needs two CPUs, or its event loop would wait for its own compactions.
    if (nodes == 1 || processors.size() < 2 * nodes) return {};
    const auto border = [&](std::size_t node) {
        return processors.begin() + static_cast<std::ptrdiff_t>(processors.size() * node / nodes);
    };
    std::vector<unsigned> own(border(index), border(index + 1));
    std::ranges::sort(own);
    std::string out;
    for (std::size_t first = 0, last = 0; first < own.size(); first = ++last) {
        while (last + 1 < own.size() && own[last + 1] == own[last] + 1) ++last;
        out += (out.empty() ? "" : ",") + std::to_string(own[first]);
        if (last != first) out += "-" + std::to_string(own[last]);
    }
    return out;
}

}  // namespace ashlar::cli::machine
