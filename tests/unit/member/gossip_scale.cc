// Simulates gossip among many nodes in virtual time, prints measurements, and exits with 1 if one misses its limit.
//
//   gossip_scale [DETECTOR [NODES [IDLE_SECONDS [SEED]]]]
//
// The defaults are heartbeat, 1000 nodes, 600 seconds and seed 1. That takes about 2 GB of memory.
#include <cstdio>
#include <cstdlib>
#include <string>

#include "large_cluster.h"

namespace {

using namespace ashlar;

bool report(const char* what, double value, const char* unit, std::optional<double> most = {}) {
    const bool is_met = !most || value <= *most;
    std::printf("%-44s %8.1f %-5s", what, value, unit);
    if (most) std::printf(" at most %.0f%s", *most, is_met ? "" : "  MISSED");
    std::printf("\n");
    std::fflush(stdout);
    return is_met;
}

bool report_time(const char* what, std::optional<Duration> time, std::optional<double> most = {}) {
    if (!time) std::printf("%-44s    never  MISSED\n", what);
    return time && report(what, static_cast<double>(time->us) / 1e6, "s", most);
}

}  // namespace

int main(int argc, char** argv) {
    const auto number = [&](int place, std::uint64_t usual) {
        return place < argc ? std::strtoull(argv[place], nullptr, 10) : usual;
    };
    const std::string detector = argc > 1 ? argv[1] : "heartbeat";
    const std::uint64_t nodes = number(2, 1000), idle_seconds = number(3, 600);
    const bool is_detector = detector == "heartbeat" || detector == "phi_accrual" || detector == "swim";
    if (!is_detector || nodes < 6 || nodes > 2048 || idle_seconds == 0) {
        std::fputs("usage: gossip_scale [heartbeat|phi_accrual|swim [NODES [IDLE_SECONDS [SEED]]]]\n", stderr);
        return 2;
    }
    const auto only_if = [](bool applies, double most) { return applies ? std::optional(most) : std::nullopt; };
    test::LargeCluster cluster(nodes, detector, number(4, 1));
    bool ok = report_time("all nodes know each other", cluster.await_all_alive());
    cluster.nodes.run(seconds(5));

    const test::LargeCluster::Idle idle = cluster.idle(seconds(static_cast<std::int64_t>(idle_seconds)));
    ok &= report("idle: false suspicions", static_cast<double>(idle.state_changes), "", 0);
    ok &= report("idle: sent by the average node", static_cast<double>(idle.mean_bytes) / 1e3, "KB/s");
    ok &= report("idle: sent by the busiest node", static_cast<double>(idle.most_bytes) / 1e3, "KB/s", 80);
    ok &= report("idle: messages of the average node", static_cast<double>(idle.mean_messages), "/s");

    const bool is_timed = detector == "heartbeat";
    ok &= report_time("a killed node is down everywhere", cluster.kill(1), only_if(is_timed, 15));
    ok &= report_time("a third of all nodes is down everywhere", cluster.kill(nodes / 3), only_if(is_timed, 20));
    ok &= report("live nodes marked down", static_cast<double>(cluster.live_marked_down()), "", 0);
    cluster.restart_killed();
    ok &= report_time("the restarted nodes are alive everywhere", cluster.await_all_alive());
    return ok ? 0 : 1;
}
