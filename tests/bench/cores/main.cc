// Compares the throughput of two nodes on two cores with that of one node on one core.
//
// usage: bench-cores ASHLAR ASHLARD PLUGINS [--quick] [--json]
//
// Each key has one replica, to which the clients send its requests. Each node shares a core with its own clients, so
// that two cores suffice. A second ratio is derived from the nodes' CPU time per request, and estimates their
// throughput on dedicated cores regardless of other load on the machine.
#include <sched.h>

#include <cstdio>
#include <future>

#include "load.h"
#include "owners.h"
#include "parties.h"
#include "program.h"
#include "table.h"

namespace ashlar::bench {
namespace {

constexpr std::uint32_t keys = 10'000;
constexpr int connections = 32;  // The number of client connections to each node.

std::vector<int> processors() {
    cpu_set_t all;
    std::vector<int> out;
    if (::sched_getaffinity(0, sizeof all, &all) != 0) return out;
    for (int at = 0; at < CPU_SETSIZE; ++at)
        if (CPU_ISSET(at, &all)) out.push_back(at);
    return out;
}

void bind_thread(pid_t thread, int processor) {
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(processor, &one);
    ::sched_setaffinity(thread, sizeof one, &one);
}

struct Cluster {
    std::string name;
    std::shared_ptr<Servers> servers;
    std::vector<int> processors;  ///< The CPU to which each node is pinned.
    std::map<std::uint16_t, std::vector<std::uint32_t>> owned;
};

Cluster start(const Programs& programs, const std::string& name, const std::vector<int>& on) {
    Cluster out{name, start_playground(programs, static_cast<int>(on.size()), "interval", false, 1), on, {}};
    for (std::size_t node = 0; node < on.size(); ++node) {
        const std::string threads = "/proc/" + std::to_string(out.servers->measured[node]) + "/task";
        for (const auto& thread : std::filesystem::directory_iterator(threads))
            bind_thread(std::stoi(thread.path().filename()), on[node]);
    }
    out.owned = keys_by_owner(out.servers->ports[0], keys);
    const LoadResult filled = run_load(*thrift_frames("one"), {.ports = out.servers->ports,
                                                               .op = Op::put,
                                                               .connections = 16,
                                                               .operations = keys,
                                                               .seconds_max = 60,
                                                               .keys_in_order = true,
                                                               .keys = keys});
    if (filled.operations != keys || filled.failures != 0) throw std::runtime_error(name + " could not be filled");
    return out;
}

void measure(const Cluster& cluster, Op op, double seconds, std::uint64_t seed, Table& table) {
    const double before = cluster.servers->cpu_us();
    std::vector<std::future<LoadResult>> loads;
    for (std::size_t node = 0; node < cluster.processors.size(); ++node) {
        loads.push_back(std::async(std::launch::async, [&, node] {
            bind_thread(0, cluster.processors[node]);
            const std::uint16_t port = cluster.servers->ports[node];
            return run_load(*thrift_frames("one"), {.ports = {port},
                                                    .op = op,
                                                    .connections = connections,
                                                    .operations = 400'000,
                                                    .seconds_max = seconds,
                                                    .keys = keys,
                                                    .seed = seed,
                                                    .only = cluster.owned.at(port)});
        }));
    }
    LoadResult all;
    for (auto& load : loads) {
        const LoadResult one = load.get();
        all.operations += one.operations;
        all.failures += one.failures;
        all.seconds = std::max(all.seconds, one.seconds);
    }
    table[{name(op), connections, cluster.name}].add(all, cluster.servers->cpu_us() - before);
}

void print(const Table& table, bool json) {
    std::printf(json ? R"({"schema":1)" : "two nodes on two processors / one node on one (at least 1.8)\n");
    for (const Op op : {Op::get, Op::put}) {
        const Cell &one = table.at({name(op), connections, "one"}), &two = table.at({name(op), connections, "two"});
        std::vector<double> served;
        for (std::size_t round = 0; round < one.ops_per_s.size(); ++round)
            served.push_back(two.ops_per_s[round] / one.ops_per_s[round]);
        std::printf(json ? R"(,"%s":{"requests":%.3f,"by_processor_time":%.3f})"
                         : "%-4s %.2f times the requests; by processor time %.2f\n",
                    name(op), median(served), 2 * ratio(table, name(op), connections, "one", "two"));
    }
    if (json) std::printf("}\n");
}

int run(const Programs& programs, bool quick, bool json) {
    const std::vector<int> all = processors();
    if (all.size() < 2) {
        std::printf(json ? "{\"schema\":1}\n" : "this machine has one processor: skipped\n");
        return 0;
    }
    // Avoid two hyperthreads of one core, whose CPU numbers are adjacent or differ by half the number of CPUs.
    const int last = all.back(), other = all[all.size() >= 4 ? all.size() / 2 - 2 : 0];
    const Cluster clusters[] = {start(programs, "one", {last}), start(programs, "two", {last, other})};
    Table table;
    for (const Op op : {Op::get, Op::put})
        for (std::uint64_t round = 1; round <= 7; ++round)
            for (const Cluster& cluster : clusters) measure(cluster, op, quick ? 0.3 : 2, round, table);
    print(table, json);
    return failures_in(table) == 0 ? 0 : 1;
}

}  // namespace
}  // namespace ashlar::bench

int main(int count, char** argv) {
    using std::filesystem::absolute;
    ashlar::bench::Words words(count, argv);
    const bool quick = words.flag("--quick"), json = words.flag("--json");
    const auto& files = words.rest();
    if (files.size() != 3) {
        std::fprintf(stderr, "usage: bench-cores ASHLAR ASHLARD PLUGINS [--quick] [--json]\n");
        return 2;
    }
    return ashlar::bench::in_scratch("bench-cores", [&](const std::filesystem::path& scratch) {
        return ashlar::bench::run({scratch, absolute(files[0]), absolute(files[1]), absolute(files[2])}, quick, json);
    });
}
