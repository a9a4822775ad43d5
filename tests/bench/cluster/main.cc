// Server CPU per get, put and update of 1,000-byte values at 3, 16 and 64 connections, summed over the nodes, side by
// side in one run: three of our nodes with N=3 at (R,W) = (1,1) and (2,2), the same with TLS, one of them alone, three
// processes that exchange the same frames with no store behind them, and etcd with three members.
//
// usage: bench-cluster ASHLAR ASHLARD PLUGINS [--quick] [--spread] [--json] [--only WORD] [--targets]
//
// --targets measures only what tests/bench/targets prints, which is synced puts beside etcd, in more and shorter
// rounds.
//
// Connections are spread over the nodes. An update is a put with the context of its key's last one: all it replaces is
// known. A put without one replaces what is there: it looks first, at R. "synced" ones are acknowledged when they are
// on the disk, as etcd's always are; the others when they are in memory. Every round runs all parties in turn, ratios
// are formed inside a round. All servers share one processor and the load has another, which is steady and the cheapest
// for all of them; with --spread the system puts them where it likes. Load is closed-loop and bounded in operations and
// seconds.
#include <cstdio>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "etcd_frames.h"
#include "load.h"
#include "parties.h"
#include "program.h"
#include "report.h"

namespace ashlar::bench {
namespace {

constexpr std::uint32_t keys = 5'000;
constexpr int sync_always = 1;  // SYNC_ALWAYS of ashlar.thrift

struct Options {
    bool quick = false, json = false, targets = false;
    std::string only;
};

/// What a quorum is compared with, to see where its time goes.
void add_yardsticks(const Programs& programs, const std::shared_ptr<Servers>& three, std::vector<Party>& out) {
    auto bare = start_bare_quorum();
    out.push_back({"bare quorum (1,1)", bare, bare_quorum_frames(1)});
    out.push_back({"bare quorum (2,2)", bare, bare_quorum_frames(2)});
    auto single = start_playground(programs, 1, "interval");
    auto of_single = std::make_shared<Contexts>();
    out.push_back({"single", single, thrift_frames("one", {.contexts = of_single})});
    out.push_back({"single synced", single, thrift_frames("one", {.sync = sync_always, .contexts = of_single})});
    out.push_back({"three (1,1)", three, thrift_frames("one", {.contexts = std::make_shared<Contexts>()})});
    out.push_back({"three (2,2) TLS", start_playground(programs, 3, "interval", true),
                   thrift_frames("two", {.contexts = std::make_shared<Contexts>()})});
}

std::vector<Party> gather(const Programs& programs, const Options& options) {
    std::vector<Party> out;
    auto three = start_playground(programs, 3, "interval");
    if (!options.targets) add_yardsticks(programs, three, out);
    auto of_two = std::make_shared<Contexts>();
    if (!options.targets) out.push_back({"three (2,2)", three, thrift_frames("two", {.contexts = of_two})});
    out.push_back({"three (2,2) synced", three, thrift_frames("two", {.sync = sync_always, .contexts = of_two})});
    if (auto etcd = start_etcd(programs))
        out.push_back({"etcd", etcd, etcd_frames()});
    else if (!options.json)
        std::printf("etcd is not installed: skipped (apt-get install etcd-server)\n");
    return out;
}

void fill(const Party& party) {
    auto result = run_load(*party.protocol, {.ports = party.servers->ports,
                                             .op = Op::update,
                                             .connections = 64,
                                             .operations = keys,
                                             .seconds_max = 30,
                                             .keys_in_order = true,
                                             .keys = keys,
                                             .keys_folder = party.servers->keys_folder});
    if (result.operations != keys || result.failures != 0)
        throw std::runtime_error(party.name + " could not be filled");
}

void measure(const Party& party, Op op, int connections, double seconds, std::uint64_t seed, Table& table) {
    double before = party.servers->cpu_us();
    LoadResult result = run_load(*party.protocol, {.ports = party.servers->ports,
                                                   .op = op,
                                                   .connections = connections,
                                                   .operations = 200'000,
                                                   .seconds_max = seconds,
                                                   .keys = keys,
                                                   .seed = seed,
                                                   .keys_folder = party.servers->keys_folder});
    table[{name(op), connections, party.name}].add(result, party.servers->cpu_us() - before);
}

int run(const Programs& programs, const Options& options) {
    const std::vector<int> connections = {3, 16, 64};
    const int rounds = options.quick && !options.targets ? 3 : 7;
    const double seconds = !options.quick ? 2 : options.targets ? 0.3 : 0.5;
    std::vector<Party> parties = gather(programs, options);
    std::erase_if(parties, [&](const Party& party) { return party.name.find(options.only) == std::string::npos; });
    stay_on_load_processor();
    for (const Party& party : parties) fill(party);
    Table table;
    // Puts last: they tell no update what it would build on.
    for (Op op : {Op::get, Op::update, Op::put})
        for (int round = 0; round < rounds; ++round)
            for (int c : connections)
                for (const Party& party : parties) {
                    if (op == Op::get && party.name.ends_with("synced")) continue;
                    if (options.targets && op != Op::put) continue;
                    measure(party, op, c, seconds, static_cast<std::uint64_t>(round + 1), table);
                }
    if (options.json)
        print_json(table);
    else
        print_text(table, connections);
    return failures_in(table) == 0 ? 0 : 1;
}

}  // namespace
}  // namespace ashlar::bench

int main(int count, char** argv) {
    using std::filesystem::absolute;
    ashlar::bench::Words words(count, argv);
    const ashlar::bench::Options options{words.flag("--quick"), words.flag("--json"), words.flag("--targets"),
                                         words.value("--only", "")};
    if (words.flag("--spread")) ashlar::bench::let_processes_spread();
    const auto& files = words.rest();
    if (files.size() != 3) {
        std::fprintf(stderr,
                     "usage: bench-cluster ASHLAR ASHLARD PLUGINS [--quick] [--spread] [--json] [--only WORD]\n"
                     "                     [--targets]\n");
        return 2;
    }
    return ashlar::bench::in_scratch("bench-cluster", [&](const std::filesystem::path& scratch) {
        return ashlar::bench::run({scratch, absolute(files[0]), absolute(files[1]), absolute(files[2])}, options);
    });
}
