#include "server/console/slow_json.h"

#include <boost/json.hpp>

#include "kit/quantity.h"
#include "port/trace_context.h"

namespace ashlar::server {
namespace {

/// Escapes all but printable ASCII. Keys and library names are arbitrary bytes, and may be cut within a character.
std::string ascii_or_escaped(View bytes) {
    std::string out;
    for (const char c : bytes) {
        if (c >= ' ' && c <= '~' && c != '\\')
            out += c;
        else
            out += c == '\\' ? "\\\\" : "\\x" + kit::hex(View(&c, 1));
    }
    return out;
}

boost::json::array slow_rows_json(const std::vector<SlowRow>& rows) {
    boost::json::array out;
    for (const SlowRow& row : rows)
        out.push_back({{"table", row.table},
                       {"call", row.call},
                       {"user", row.client.user},
                       {"address", row.client.address},
                       {"library", ascii_or_escaped(row.client.library)},
                       {"many_clients", row.many_clients},
                       {"cause", wire::name_of(row.cause)},
                       {"node", row.node},
                       {"from_node", row.from},
                       {"waited_for", row.waited_for},
                       {"count", row.count},
                       {"failed", row.failed},
                       {"latest_ago_ms", row.latest_ago.us / 1000},
                       {"took_us", row.took.us},
                       {"wait_us", row.waited.us},
                       {"ago_ms", row.ago.us / 1000},
                       {"coordinator", row.coordinator},
                       {"key", ascii_or_escaped(row.key)},
                       {"key_cut", row.key_cut},
                       {"hidden_key", row.hidden_key},
                       {"trace_id", row.trace}});
    return out;
}

}  // namespace

Result<AskSlow> parse_slow_query(const Query& query) {
    AskSlow out;
    if (const auto since = query.find("since"); since != query.end()) {
        const auto length = kit::read_seconds(since->second);
        if (!length || *length > INT32_MAX)
            return fail(Code::invalid_request, "`since` must be a duration such as 90s, 10m or 1h");
        out.since = seconds(*length);
    }
    if (const auto table = query.find("table"); table != query.end()) out.table = table->second;
    if (const auto trace = query.find("trace"); trace != query.end()) {
        const auto id = port::parse_trace_id(trace->second);
        if (!id) return fail(Code::invalid_request, "the trace ID must be 32 hex digits, not all of which are 0");
        out.trace = *id;
    }
    return out;
}

boost::json::object slow_json(const SlowReport& report) {
    return {{"summary", report.summary},
            {"since_s", report.since.us / 1'000'000},
            {"requests", report.requests},
            {"slow", report.slow},
            {"groups", slow_rows_json(report.groups)},
            {"slowest", slow_rows_json(report.slowest)},
            {"silent", boost::json::value_from(report.silent)},
            {"older", boost::json::array()},
            {"restarted", boost::json::value_from(report.restarted)},
            {"notes", boost::json::value_from(report.notes)}};
}

}  // namespace ashlar::server
