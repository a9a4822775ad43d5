// The method behind `ashlar slow`.
#include "port/trace_context.h"
#include "server/admin_api/method_kinds.h"
#include "server/slow_log/calls.h"

namespace ashlar::server {
namespace {

Result<port::AdminCall> slow_requests_call(const thrift::SlowRequestsRequest& asked) {
    AskSlow out;
    if (asked.__isset.since_s) out.since = seconds(asked.since_s);
    out.table = asked.table;
    if (asked.trace_id.empty()) return port::AdminCall(std::move(out));
    const auto trace = port::parse_trace_id(asked.trace_id);
    if (!trace) return fail(Code::invalid_request, "the trace ID must be 32 hex digits, not all of which are 0");
    out.trace = *trace;
    return port::AdminCall(std::move(out));
}

thrift::SlowRow slow_row_of(const SlowRow& from) {
    thrift::SlowRow row;
    row.table = from.table;
    row.call = from.call;
    row.user = from.client.user;
    row.address = from.client.address;
    row.library = from.client.library;
    row.many_clients = from.many_clients;
    row.cause = wire::name_of(from.cause);
    row.node = from.node;
    row.from_node = from.from;
    row.waited_for = from.waited_for;
    row.count = static_cast<std::int64_t>(from.count);
    row.failed = static_cast<std::int64_t>(from.failed);
    row.latest_ago_ms = from.latest_ago.us / 1000;
    row.took_us = from.took.us;
    row.wait_us = from.waited.us;
    row.ago_ms = from.ago.us / 1000;
    row.coordinator = from.coordinator;
    row.key = from.key;
    row.key_cut = from.key_cut;
    row.hidden_key = static_cast<std::int32_t>(from.hidden_key);
    row.trace_id = from.trace;
    return row;
}

void fill_slow_requests(const SlowReport& report, thrift::SlowRequestsResponse& answer) {
    answer.summary = report.summary;
    answer.since_s = static_cast<std::int32_t>(report.since.us / 1'000'000);
    answer.requests = static_cast<std::int64_t>(report.requests);
    answer.slow = static_cast<std::int64_t>(report.slow);
    for (const SlowRow& row : report.groups) answer.groups.push_back(slow_row_of(row));
    for (const SlowRow& row : report.slowest) answer.slowest.push_back(slow_row_of(row));
    answer.silent = report.silent;
    answer.restarted = report.restarted;
    answer.notes = report.notes;
}

constexpr AskedOfNode slow_requests_method{"slow_requests", &Api::slow_requests, &slow_requests_call,
                                           &fill_slow_requests};
constexpr const AdminMethod* slow_list[] = {&slow_requests_method};

}  // namespace

const AdminMethods slow_methods = slow_list;

}  // namespace ashlar::server
