// Runs one scaling policy on the model cluster. replay.py prepares its input and reports its results.
//
//   bench-autoscale POLICY FIRST_NODES MIN_NODES MAX_NODES DATA_BYTES RACKS processor|disk BYTES_A_SECOND START_S
//
// The policy is `ashlar`, `chart` or `static`. The input has the load of each minute, in nodes. The output has a line
// for each minute with the serving nodes and the running machines, and a last line with the machine-seconds, the
// seconds above capacity and the bytes moved.
#include <cstdio>
#include <cstdlib>
#include <iostream>

#include "policies.h"

int main(int argc, char** argv) {
    using namespace ashlar::bench;
    const std::vector<std::string> words(argv + 1, argv + argc);
    if (words.size() != 9) {
        std::fputs("bench-autoscale is run by `tools/bench autoscale`\n", stderr);
        return 2;
    }
    const Model model{std::stod(words[4]), std::stoi(words[2]), std::stoi(words[3]), std::stoi(words[5]),
                      words[6] == "disk",  std::stod(words[7]), std::stoi(words[8])};
    ModelCluster cluster(model, std::stoi(words[1]), words[0] == "chart" ? 0 : 1);
    const std::unique_ptr<Policy> policy = words[0] == "ashlar"  ? ashlar_policy(model)
                                           : words[0] == "chart" ? chart_policy(model)
                                                                 : std::make_unique<Policy>();
    for (double load = 0; std::cin >> load;) {
        for (std::int64_t second = 0; second < 60; second += Policy::measures_every_s) {
            cluster.pass(Policy::measures_every_s, load);
            policy->measure(cluster);
            if (cluster.now() % Policy::acts_every_s == 0) policy->act(cluster);
        }
        std::printf("%d %zu\n", cluster.serving(), cluster.machines().size());
    }
    std::printf("%.0f %.0f %.0f\n", cluster.machine_seconds(), cluster.overloaded_seconds(), cluster.moved_bytes());
    return 0;
}
