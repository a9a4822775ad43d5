// The command `bench` generates a load and measures throughput and latency.
#include <ctime>
#include <random>

#include "arguments/duration.h"
#include "arguments/verb.h"
#include "ashlar_constants.h"
#include "bench/driver.h"
#include "bench/report.h"
#include "common/signals.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct Bench {
    bench::Workload workload;
    std::string table = "bench";
    bool makes_table = true;  ///< Creates the table if it does not exist.
    bool fills = true;
    thrift::RequestOptions options;
    int connections = 16;
    double rate = 0;  ///< Requests per second. 0 means as fast as possible.
    int seconds = 10;
    std::vector<Endpoint> others;  ///< Redis or etcd servers to benchmark instead of Ashlar.
    bool asks_etcd = false;
};

/// The initial writes are abandoned if none succeeds for this long.
constexpr std::size_t patience_s = 10;

/// Creates the benchmark's table. Returns false if the table already exists.
Result<bool> make_table(const Bench& wanted, Session& session) {
    thrift::CreateTableRequest request;
    request.__set_name(wanted.table);
    const auto made = session.admin.ask(Repeat::never, &thrift::AshlarAdminClient::create_table, request);
    if (made) return true;
    if (made.failure().error_code == thrift::g_ashlar_constants.ERROR_CONFLICT) return false;
    Failure out = made.failure();
    out.sentence = "cannot create the benchmark table " + escape(wanted.table) + ": " + out.sentence +
                   ". To use an existing table, specify it with --table";
    return out;
}

bool is_hopeless(const bench::Tally& tally) {
    return tally.seconds().size() >= patience_s &&
           std::all_of(tally.seconds().end() - patience_s, tally.seconds().end(),
                       [](const bench::Second& second) { return second.answered == 0; });
}

double own_cpu_s() {
    timespec used{};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

std::string any_reason(const bench::Tally& tally) {
    return tally.reasons().empty() ? "no server responded" : tally.reasons().begin()->first;
}

void show(const bench::Tally& tally, const std::vector<bench::Server>& servers, double own_s, Output& out) {
    auto rows = bench::rows_of(tally);
    Grid grid(rows.front());
    for (std::size_t i = 1; i < rows.size(); ++i) grid.add(std::move(rows[i]));
    grid.print(out);
    out.line("");
    constexpr std::size_t margin = 12;
    for (const std::string& line : bench::picture(tally.seconds(), std::max(out.width(), 2 * margin) - margin))
        out.line(line);
    out.line("");
    for (const std::string& line : bench::remarks(tally, servers, own_s)) out.line(line);
}

/// Returns the addresses of all nodes that do work for the benchmark: the given endpoints and the other ring members.
std::vector<Endpoint> servers_of(const bench::Target& target, Session& session) {
    std::vector<Endpoint> out = target.endpoints;
    auto ring = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return out;  // Only the given endpoints are measured then.
    for (const thrift::RingMember& member : ring->members)
        if (const auto address = parse_endpoints(member.address, 0)) out.push_back(address->front());
    return out;
}

std::unique_ptr<bench::Protocol> protocol_of(const Bench& wanted) {
    if (wanted.others.empty()) return bench::ashlar_protocol(wanted.table, wanted.options, wanted.workload.conditional);
    return wanted.asks_etcd ? bench::etcd_protocol() : bench::redis_protocol();
}

Exit run(const Bench& wanted, Session& session) {
    const bool asks_others = !wanted.others.empty();
    const auto protocol = protocol_of(wanted);
    if (wanted.workload.share[static_cast<std::size_t>(bench::Step::scan)] != 0 && !protocol->can_scan())
        return session.fail(misused("Redis does not support ordered scans: choose a workload other than e"));
    if (!asks_others && session.data_route.keyless) return session.fail(*session.data_route.keyless);
    bench::Target target;
    target.endpoints = asks_others ? wanted.others : each_node(session.data_route.endpoints);
    if (!asks_others) target.keys = session.data_route.keys;
    target.timeout_ms = static_cast<int>(session.data_route.timeout_ms);
    target.connections = wanted.connections;

    defer_interrupts();
    bench::Driver driver(*protocol, wanted.workload, target, std::random_device()());
    if (auto ready = driver.connect(); !ready) return session.fail(ready.failure());
    bool is_new = false;
    if (!asks_others && wanted.makes_table) {
        auto made = make_table(wanted, session);
        if (!made) return session.fail(made.failure());
        is_new = *made;
    }
    if (wanted.fills) {
        const bench::Tally filled = driver.fill([&](const bench::Tally& tally) {
            session.out.progress("writing " + grouped(wanted.workload.keys) +
                                 " keys: " + grouped(tally.all().answered.count()));
            return !wait_for_interrupt(0) && !is_hopeless(tally);
        });
        session.out.progress("");
        if (interrupted() != 0) return interrupted_exit();
        if (filled.all().answered.count() < wanted.workload.keys)
            return session.fail(failed("cannot write the initial keys: " + any_reason(filled)));
        if (!session.json)
            session.out.line(grouped(wanted.workload.keys) + " keys written in " +
                             bench::duration_text(static_cast<std::int64_t>(filled.lasted_s * 1e6)));
    }
    if (!session.json) session.out.line(wanted.workload.text());
    session.out.flush();

    bench::Servers servers(asks_others ? target.endpoints : servers_of(target, session));
    servers.begin();
    const double began_s = own_cpu_s();
    const bench::Tally tally = driver.run(wanted.rate, wanted.seconds, [&](const bench::Tally& so_far) {
        session.out.progress(bench::second_text(so_far));
        return !wait_for_interrupt(0);
    });
    const double own_s = own_cpu_s() - began_s;
    const std::vector<bench::Server> used = servers.used();
    session.out.progress("");
    if (session.json) {
        auto document = json_document();
        document["workload"] = wanted.workload.text();
        document["connections"] = wanted.connections;
        document["rate"] = wanted.rate;
        bench::add_figures(document, tally, used);
        session.document(document);
    } else {
        show(tally, used, own_s, session.out);
        if (is_new)
            session.out.remark("(the table is kept for later runs; to remove it: ashlar table drop " + wanted.table +
                               ")");
    }
    if (interrupted() != 0) return interrupted_exit();
    // Poor performance is not an error, but corrupt values and a run without any success are.
    if (tally.checks.wrong != 0) session.out.complain("some reads returned values that were never written to that key");
    const bool is_answered = tally.all().answered.count() != 0;
    if (!is_answered) session.out.complain("no request succeeded: " + any_reason(tally));
    return tally.checks.wrong == 0 && is_answered ? Exit::ok : Exit::failed;
}

constexpr int connections_max = 10'000;
constexpr std::int64_t keys_max = 1'000'000'000;
constexpr std::int64_t value_max = 64 * 1024 * 1024;
constexpr int value_min = 16;  ///< Room for the key, run and version numbers in each value.

struct TypedBench {
    std::string workload = "a", mix, spread, time = "10s", redis, etcd, table;
    bool conditional = false;
    std::int64_t keys = 0, hot_keys = 0, value_bytes = 0;
    int hot_percent = 0, scan_max = 0;
};

/// Parses a mix such as "read=90,update=10".
std::optional<Failure> finish_mix(const std::string& typed, bench::Workload& out) {
    out.share = {};
    std::string_view rest = typed;
    while (!rest.empty()) {
        std::string_view part = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
        part = trimmed(part);
        const std::size_t sign = part.find('=');
        const auto step = std::ranges::find(bench::step_names, part.substr(0, sign));
        const auto share = sign == std::string_view::npos ? std::nullopt : parse_number(part.substr(sign + 1), 0, 1000);
        if (step == bench::step_names.end() || !share)
            return misused("--mix " + typed +
                           " is not of the form read=90,update=10 (operations: read, update, insert, scan, modify; "
                           "weights up to 1000)");
        out.share[static_cast<std::size_t>(step - bench::step_names.begin())] = static_cast<int>(*share);
    }
    if (out.share_of_all() == 0)
        return misused("--mix " + typed + " must give at least one operation a weight above 0");
    return std::nullopt;
}

std::optional<Failure> finish_workload(const TypedBench& typed, bench::Workload& out) {
    const auto known = bench::ycsb(typed.workload);
    if (!known) return misused("--workload " + typed.workload + " is not one of a, b, c, d, e, f");
    out = *known;
    if (!typed.mix.empty()) {
        if (auto bad = finish_mix(typed.mix, out)) return bad;
    }
    if (!typed.spread.empty()) {
        const auto spread = std::ranges::find(bench::spread_names, typed.spread);
        if (spread == bench::spread_names.end())
            return misused("--spread " + typed.spread + " is not one of uniform, zipf, latest, hot");
        out.spread = static_cast<bench::Spread>(spread - bench::spread_names.begin());
    }
    if (typed.hot_keys != 0 || typed.hot_percent != 0) out.spread = bench::Spread::hot;
    if (typed.keys != 0) out.keys = typed.keys;
    if (typed.hot_keys != 0) out.hot_keys = typed.hot_keys;
    if (typed.hot_percent != 0) out.hot_percent = typed.hot_percent;
    if (typed.scan_max != 0) out.scan_max = typed.scan_max;
    if (typed.value_bytes == 0) return std::nullopt;
    if (typed.value_bytes < value_min || typed.value_bytes > value_max)
        return misused("--value-bytes must be from 16 to 64M (16 bytes of each value are used to verify it)");
    out.value_bytes = static_cast<int>(typed.value_bytes);
    return std::nullopt;
}

std::optional<Failure> finish_etcd(const TypedBench& typed, Bench& out) {
    if (!typed.redis.empty()) return misused("--etcd cannot be used with --redis: measure one store at a time");
    if (typed.conditional || out.workload.share[static_cast<std::size_t>(bench::Step::scan)] != 0)
        return misused("--etcd sends only gets and puts, so it cannot be used with --conditional or with scans");
    if (out.workload.value_bytes > bench::etcd_value_bytes_max)
        return misused("--value-bytes must be at most " + std::to_string(bench::etcd_value_bytes_max) + " with --etcd");
    constexpr std::uint16_t etcd_port = 2379;
    auto members = parse_endpoints(typed.etcd, etcd_port);
    if (!members) return misused(members.error().detail);
    out.others = *members;
    out.asks_etcd = true;
    return std::nullopt;
}

std::optional<Failure> finish_bench(const TypedBench& typed, Bench& out) {
    if (auto bad = finish_workload(typed, out.workload)) return bad;
    out.workload.conditional = typed.conditional;
    if (typed.conditional && !typed.redis.empty())
        return misused("--conditional cannot be used with --redis, because Redis has no put_if");
    const auto seconds = kit::read_seconds(typed.time);
    constexpr std::int64_t day_s = 24 * 60 * 60;
    if (!seconds || *seconds < 1 || *seconds > day_s)
        return misused("--for " + typed.time + " must be a whole number of seconds from 1s to 24h");
    out.seconds = static_cast<int>(*seconds);
    out.makes_table = typed.table.empty();
    if (!out.makes_table) out.table = typed.table;
    if (!typed.etcd.empty()) return finish_etcd(typed, out);
    if (typed.redis.empty()) return std::nullopt;
    constexpr std::uint16_t redis_port = 6379;
    auto redis = parse_endpoints(typed.redis, redis_port);
    if (!redis) return misused(redis.error().detail);
    out.others = *redis;
    return std::nullopt;
}

}  // namespace

void add_bench(Verb& ashlar) {
    Verb& verb = ashlar.verb("bench", "Measure throughput and latency, verifying every value that is read");
    auto& asked = verb.does<Bench>(run);
    auto& typed = verb.keep<TypedBench>();
    verb.option("-w,--workload", &typed.workload,
                "YCSB workload: a (50% updates), b (5% updates), c (reads only), d (read latest), e (scans), f "
                "(read-modify-write)")
        .shows_default();
    verb.option("--mix", &typed.mix, "Custom operation mix, such as read=90,update=10 (also insert, scan, modify)");
    verb.option("--conditional", &typed.conditional,
                "Write with put_if (compare-and-set), retrying until the write succeeds");
    verb.option("--for", &typed.time, "Duration of the run, such as 30s or 10m").shows_default();
    verb.number("-c,--connections", asked.connections, "Number of connections, each with one request in flight", 1,
                connections_max)
        .shows_default();
    verb.number("--rate", asked.rate,
                "Target rate in requests per second. Latency is measured from each request's scheduled time, so stalls "
                "show in full (default: as fast as possible)",
                1, 10'000'000);
    verb.number("--keys", typed.keys, "Initial number of keys (default: 100000)", 1, keys_max);
    verb.option("--spread", &typed.spread,
                "Key distribution: uniform, zipf (a few popular keys), latest (favours new keys) or hot");
    verb.number("--hot-keys", typed.hot_keys, "Number of hot keys in the hot distribution (default: 10)", 1, keys_max);
    verb.number("--hot-percent", typed.hot_percent, "Percentage of requests that go to the hot keys (default: 90)", 1,
                100);
    verb.size("--value-bytes", typed.value_bytes, "Value size, such as 100 or 64k (default: 1000)");
    verb.number("--scan-max", typed.scan_max, "Maximum number of entries per scan (default: 100)", 1, 1000);
    verb.flag_against("--no-fill", asked.fills, "Skip writing the initial keys, and reuse those of an earlier run");
    verb.option("-t,--table", &typed.table, "Table to use (default: bench, which is created if necessary)")
        .offers(Offers::tables);
    verb.option("--redis", &typed.redis, "Benchmark a Redis-compatible server at host:port instead");
    verb.option("--etcd", &typed.etcd, "Benchmark the etcd members at host:port,... instead");
    verb.request_options(asked.options, Verb::Requests::write);
    verb.check([&](const Common&) { return finish_bench(typed, asked); });
}

}  // namespace ashlar::cli
