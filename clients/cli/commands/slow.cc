// The command `slow` lists the slow requests of the whole cluster, and what they waited for.
#include <span>

#include "arguments/verb.h"
#include "kit/joined.h"
#include "kit/quantity.h"
#include "kit/text.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct SlowShow {
    thrift::SlowRequestsRequest request;
    bool lists_requests = false;
    std::size_t limit = 20;
};

boost::json::array slow_rows_json(const std::vector<thrift::SlowRow>& rows) {
    boost::json::array out;
    for (const thrift::SlowRow& row : rows) {
        boost::json::object one{{"table", row.table},
                                {"call", row.call},
                                {"user", row.user},
                                {"address", row.address},
                                {"library", escape(row.library)},
                                {"many_clients", row.many_clients},
                                {"cause", row.cause},
                                {"node", row.node},
                                {"from_node", row.from_node},
                                {"waited_for", row.waited_for},
                                {"count", row.count},
                                {"failed", row.failed},
                                {"latest_ago_ms", row.latest_ago_ms},
                                {"took_us", row.took_us},
                                {"wait_us", row.wait_us},
                                {"ago_ms", row.ago_ms},
                                {"coordinator", row.coordinator},
                                {"key_cut", row.key_cut},
                                {"hidden_key", row.hidden_key},
                                {"trace_id", row.trace_id}};
        if (!row.key.empty()) add_bytes(one, "key", row.key);
        out.push_back(std::move(one));
    }
    return out;
}

boost::json::object slow_document(const thrift::SlowRequestsResponse& report) {
    auto document = json_document();
    document["summary"] = report.summary;
    document["since_s"] = report.since_s;
    document["requests"] = report.requests;
    document["slow"] = report.slow;
    document["groups"] = slow_rows_json(report.groups);
    document["slowest"] = slow_rows_json(report.slowest);
    document["silent"] = boost::json::value_from(report.silent);
    document["older"] = boost::json::value_from(report.older);
    document["restarted"] = boost::json::value_from(report.restarted);
    return document;
}

std::string slow_time(std::int64_t us) {
    return us < 10'000 ? kit::written_tenths(us / 100, "ms") : grouped(us / 1000) + " ms";
}

std::string slow_age(std::int64_t ms) {
    return kit::written_seconds(ms / 1000) + " ago";
}

std::string slow_table(const thrift::SlowRow& row) {
    return row.table.empty() ? "(dropped)" : escape(row.table);
}

std::string slow_client(const thrift::SlowRow& row) {
    if (row.many_clients) return "(various)";
    std::vector<std::string> parts;
    for (const std::string* part : {&row.user, &row.address, &row.library})
        if (!part->empty()) parts.push_back(escape(*part));
    return parts.empty() ? "-" : kit::joined(parts);
}

std::string slow_key(const thrift::SlowRow& row, const Session& session) {
    if (row.hidden_key != 0) return kit::text("(key ", row.hidden_key, ")");
    if (row.key.empty()) return "-";
    return session.shown(row.key) + (row.key_cut ? "..." : "");
}

void print_slow_groups(std::span<const thrift::SlowRow> rows, Session& session) {
    Grid grid({"COUNT", "SLOWEST", "LAST", "TABLE", "CALL", "CLIENT", "WAITED FOR", "EXAMPLE KEY"});
    for (const thrift::SlowRow& row : rows)
        grid.add({grouped(row.count) + (row.failed == 0 ? "" : " (" + grouped(row.failed) + " failed)"),
                  slow_time(row.took_us), slow_age(row.latest_ago_ms), slow_table(row), escape(row.call),
                  slow_client(row), escape(row.waited_for), slow_key(row, session)});
    grid.print(session.out);
}

void print_slow_requests(std::span<const thrift::SlowRow> rows, Session& session) {
    Grid grid({"LATENCY", "WHEN", "TABLE", "CALL", "CLIENT", "COORDINATOR", "WAITED FOR", "TRACE", "KEY"});
    for (const thrift::SlowRow& row : rows)
        grid.add({slow_time(row.took_us) + (row.failed == 0 ? "" : " (failed)"), slow_age(row.ago_ms), slow_table(row),
                  escape(row.call), slow_client(row), escape(row.coordinator),
                  escape(row.waited_for) + ", " + slow_time(row.wait_us),
                  row.trace_id.empty() ? "-" : escape(row.trace_id), slow_key(row, session)});
    grid.print(session.out);
}

Exit run(const SlowShow& wanted, Session& session) {
    const auto report = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::slow_requests, wanted.request);
    if (!report) return session.fail(report.failure());
    if (session.json) {
        auto document = slow_document(*report);
        session.document(document);
        return Exit::ok;
    }
    session.out.line(escape(report->summary));
    const bool lists_requests = wanted.lists_requests || !wanted.request.trace_id.empty();
    const std::span all(lists_requests ? report->slowest : report->groups);
    const auto rows = all.first(std::min(all.size(), wanted.limit));
    if (!rows.empty()) (lists_requests ? print_slow_requests : print_slow_groups)(rows, session);
    if (rows.size() < all.size())
        session.out.remark("(" + counted(all.size() - rows.size(), "more row") + "; raise --limit to see more)");
    if (std::ranges::any_of(rows, [](const thrift::SlowRow& row) { return row.hidden_key != 0; }))
        session.out.remark("(the keys of tables that you may not read are shown as numbers)");
    for (const std::string& note : report->notes) session.out.remark("(" + escape(note) + ")");
    return Exit::ok;
}

}  // namespace

void add_slow(Verb& ashlar) {
    Verb& slow = ashlar.verb("slow", "Show which requests were slow, and what they waited for");
    SlowShow& wanted = slow.does<SlowShow>(run);
    thrift::SlowRequestsRequest& request = wanted.request;
    const auto table = [&request](const std::string& typed) -> std::optional<Failure> {
        request.__set_table(typed);
        return std::nullopt;
    };
    const auto since = [&request](const std::string& typed) -> std::optional<Failure> {
        const auto length = kit::read_seconds(typed);
        if (!length || *length < 1 || *length > 3600)
            return misused("--since " + typed + " is not a duration from 1s to 1h, such as 90s or 30m");
        request.__set_since_s(static_cast<std::int32_t>(*length));
        return std::nullopt;
    };
    const auto trace = [&request](const std::string& typed) -> std::optional<Failure> {
        if (typed.size() != 32 || !from_hex(typed))
            return misused("--trace " + typed + " is not a trace ID of 32 hex digits");
        request.__set_trace_id(typed);
        return std::nullopt;
    };
    slow.parsed("-t,--table", table, "Show only the requests to this table").offers(Offers::tables);
    slow.parsed("--since", since, "How far to look back, up to 1h (default: 10m)").called("TIME");
    slow.parsed("--trace", trace, "List the slow requests of this OpenTelemetry trace").called("ID");
    slow.option("--requests", &wanted.lists_requests, "List the slowest requests one by one instead of in groups");
    slow.number("--limit", wanted.limit, "Print at most this many rows", 1, 100).shows_default();
    slow.footer = "A request is slow if it takes longer than its table's --slow-ms, which is 10 by default.";
}

}  // namespace ashlar::cli
