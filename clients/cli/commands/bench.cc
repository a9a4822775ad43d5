// bench: a load, and how the servers bear it.
#include <ctime>
#include <random>

#include "arguments/duration.h"
#include "arguments/verb.h"
#include "ashlar_constants.h"
#include "bench/driver.h"
#include "bench/report.h"
#include "connection/admin_call.h"
#include "interrupts.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct Bench {
    bench::Workload workload;
    std::string table = "bench";
    bool makes_table = true;  ///< where it is not there yet
    bool fills = true;
    thrift::RequestOptions options;
    int connections = 16;
    double rate = 0;  ///< requests a second; 0: as many as are answered
    int seconds = 10;
    std::vector<Endpoint> redis;  ///< to ask instead
};

/// A fill that nobody accepts for so long is given up.
constexpr std::size_t patience_s = 10;

/// False: there was no need.
Result<bool> make_table(const Bench& wanted, Session& session) {
    thrift::CreateTableRequest request;
    request.__set_name(wanted.table);
    const auto made = ask_admin(session, Repeat::never, &thrift::AshlarAdminClient::create_table, request);
    if (made) return true;
    if (made.failure().error_code == thrift::g_ashlar_constants.ERROR_CONFLICT) return false;
    Failure out = made.failure();
    out.sentence = "cannot create the table " + escape(wanted.table) + " to write to: " + out.sentence +
                   ". Or name one that exists with --table";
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
    return tally.reasons().empty() ? "nobody answers" : tally.reasons().begin()->first;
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

/// Those that were named, and who answers requests with them.
std::vector<Endpoint> servers_of(const bench::Target& target, Session& session) {
    std::vector<Endpoint> out = target.endpoints;
    auto ring = session.data.ask(Repeat::elsewhere, [](auto& client) {
        thrift::RingResponse answer;
        client.ring(answer, thrift::RingRequest());
        return answer;
    });
    if (!ring) return out;  // then the named ones must do
    for (const thrift::RingMember& member : ring->members)
        if (const auto address = parse_endpoints(member.address, 0)) out.push_back(address->front());
    return out;
}

Exit run(const Bench& wanted, Session& session) {
    const bool asks_redis = !wanted.redis.empty();
    const auto protocol = asks_redis
                              ? bench::redis_protocol()
                              : bench::ashlar_protocol(wanted.table, wanted.options, wanted.workload.conditional);
    if (wanted.workload.share[static_cast<std::size_t>(bench::Step::scan)] != 0 && !protocol->can_scan())
        return session.fail(misused("Redis has no scan in the order of keys: take another workload than e"));
    bench::Target target;
    target.endpoints = asks_redis ? wanted.redis : session.data_route.endpoints;
    if (!asks_redis) target.keys = session.data_route.keys;
    target.timeout_ms = static_cast<int>(session.data_route.timeout_ms);
    target.connections = wanted.connections;

    play::Interrupts interrupts;
    bench::Driver driver(*protocol, wanted.workload, target, std::random_device()());
    if (auto ready = driver.connect(); !ready) return session.fail(ready.failure());
    bool is_new = false;
    if (!asks_redis && wanted.makes_table) {
        auto made = make_table(wanted, session);
        if (!made) return session.fail(made.failure());
        is_new = *made;
    }
    if (wanted.fills) {
        const bench::Tally filled = driver.fill([&](const bench::Tally& tally) {
            session.out.progress("writing " + grouped(wanted.workload.keys) +
                                 " keys: " + grouped(tally.all().answered.count()));
            return !interrupts.wait(0) && !is_hopeless(tally);
        });
        session.out.progress("");
        if (interrupts.times_asked() != 0) return static_cast<Exit>(interrupts.exit_code());
        if (filled.all().answered.count() < wanted.workload.keys)
            return session.fail(failed("the keys cannot be written: " + any_reason(filled)));
        if (!session.json)
            session.out.line(grouped(wanted.workload.keys) + " keys written in " +
                             bench::duration_text(static_cast<std::int64_t>(filled.lasted_s * 1e6)));
    }
    if (!session.json) session.out.line(wanted.workload.text());
    session.out.flush();

    bench::Servers servers(asks_redis ? target.endpoints : servers_of(target, session));
    servers.begin();
    const double began_s = own_cpu_s();
    const bench::Tally tally = driver.run(wanted.rate, wanted.seconds, [&](const bench::Tally& so_far) {
        session.out.progress(bench::second_text(so_far));
        return !interrupts.wait(0);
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
        if (is_new) session.out.remark("(the table stays, for more runs: ashlar table drop " + wanted.table + ")");
    }
    if (interrupts.times_asked() != 0) return static_cast<Exit>(interrupts.exit_code());
    // The figures are the answer, also where they are bad.
    if (tally.checks.wrong != 0) session.out.complain("values were read that nobody had written there");
    const bool is_answered = tally.all().answered.count() != 0;
    if (!is_answered) session.out.complain("no request was answered: " + any_reason(tally));
    return tally.checks.wrong == 0 && is_answered ? Exit::ok : Exit::failed;
}

constexpr int connections_max = 10'000;
constexpr std::int64_t keys_max = 1'000'000'000;
constexpr std::int64_t value_max = 64 * 1024 * 1024;
constexpr int value_min = 16;  ///< a key's number, a run's and a write's, by which a value is checked

struct TypedBench {
    std::string workload = "a", mix, spread, time = "10s", redis, table;
    bool conditional = false;
    std::int64_t keys = 0, hot_keys = 0, value_bytes = 0;
    int hot_percent = 0, scan_max = 0;
};

/// "read=90,update=10"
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
                           " is not like read=90,update=10 (read, update, insert, scan, modify; shares up to 1000)");
        out.share[static_cast<std::size_t>(step - bench::step_names.begin())] = static_cast<int>(*share);
    }
    if (out.share_of_all() == 0) return misused("--mix " + typed + " asks for nothing");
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
        return misused("--value-bytes must be from 16 (by which a value is checked) to 64M");
    out.value_bytes = static_cast<int>(typed.value_bytes);
    return std::nullopt;
}

std::optional<Failure> finish_bench(const TypedBench& typed, Bench& out) {
    if (auto bad = finish_workload(typed, out.workload)) return bad;
    out.workload.conditional = typed.conditional;
    if (typed.conditional && !typed.redis.empty()) return misused("--conditional needs put_if, which Redis has not");
    const auto seconds = parse_seconds(typed.time);
    constexpr std::int64_t day_s = 24 * 60 * 60;
    if (!seconds || *seconds < 1 || *seconds > day_s)
        return misused("--for " + typed.time + " is not a time from 1s to 24h, in whole seconds");
    out.seconds = static_cast<int>(*seconds);
    out.makes_table = typed.table.empty();
    if (!out.makes_table) out.table = typed.table;
    if (typed.redis.empty()) return std::nullopt;
    constexpr std::uint16_t redis_port = 6379;
    auto redis = parse_endpoints(typed.redis, redis_port);
    if (!redis) return redis.failure();
    out.redis = *redis;
    return std::nullopt;
}

}  // namespace

void add_bench(Verb& ashlar) {
    Verb& verb = ashlar.verb("bench", "Measure: put a load on the nodes, and check every value that is read");
    auto& asked = verb.does<Bench>(run);
    auto& typed = verb.keep<TypedBench>();
    verb.option("-w,--workload", &typed.workload,
                "One of YCSB's: a half updates, b 5 % updates, c reads, d reads of new keys, e scans, f "
                "read-modify-write")
        .shows_default();
    verb.option("--mix", &typed.mix, "Shares of your own: read=90,update=10 (and insert, scan, modify)");
    verb.option("--conditional", &typed.conditional,
                "Write by put_if, expecting what was last seen of the key, until it is stored");
    verb.option("--for", &typed.time, "How long: 30s, 10m").shows_default();
    verb.number("-c,--connections", asked.connections, "So many requests at the same time", 1, connections_max)
        .shows_default();
    verb.number("--rate", asked.rate,
                "Requests a second. Each counts from when it is due, so that a pause shows in full (default: as many "
                "as are answered)",
                1, 10'000'000);
    verb.number("--keys", typed.keys, "Keys to begin with (default 100000)", 1, keys_max);
    verb.option("--spread", &typed.spread,
                "How often a key is asked for: uniform, zipf (a few very often), latest (the newest often), hot");
    verb.number("--hot-keys", typed.hot_keys, "With hot: so many keys (default 10) ...", 1, keys_max);
    verb.number("--hot-percent", typed.hot_percent, "... get this share of all requests (default 90)", 1, 100);
    verb.size("--value-bytes", typed.value_bytes, "Size of a value: 100, 64k (default 1000)");
    verb.number("--scan-max", typed.scan_max, "A scan reads 1 to so many entries (default 100)", 1, 1000);
    verb.flag_against("--no-fill", asked.fills, "The keys are there from an earlier run");
    verb.option("-t,--table", &typed.table, "Write to this table (default: bench, which is created)")
        .offers(Offers::tables);
    verb.option("--redis", &typed.redis, "Ask a server that speaks Redis' protocol instead: host:port");
    verb.request_options(asked.options, Verb::Requests::write);
    verb.check([&](const Common&) { return finish_bench(typed, asked); });
}

}  // namespace ashlar::cli
