#include "features/feed/log_server.h"

#include <algorithm>

namespace ashlar::feed {
namespace {

/// A request stops reading further segments after this many bytes, even if none of their records matched its tokens.
constexpr std::uint64_t examined_bytes_most = 256 * 1024;
constexpr std::size_t segment_loads_most = 32;

}  // namespace

void LogServer::refuse(const port::Turn& turn, NodeId from, wire::Ref ref, const Error& error) {
    LogResponse response;
    response.ref = ref;
    response.fault = wire::Fault::of(error);
    response.epoch = parts_.agreed().epoch();
    (void)send_(turn, from, response);
}

void LogServer::forget_repairs() {
    repairs_.clear();
}

bool LogServer::is_repaired(Instant now, TableId table, const ChangeLog& log, std::uint64_t gap_end) {
    Repairs& repairs = repairs_[table];
    if (repairs.awaited && repairs.awaited->first < parts_.in_sync_at())
        repairs.through = std::exchange(repairs.awaited, std::nullopt)->second;
    if (gap_end <= repairs.through) return true;
    if (!repairs.awaited) repairs.awaited = {now, log.end()};
    return false;
}

void LogServer::hear(const port::Turn& turn, NodeId from, const LogRequest& request) {
    using From = LogRequest::From;
    if (is_closed_) return refuse(turn, from, request.ref, fail(Code::closed, "this node is stopping"));
    ChangeLog* log = logs_.find(request.table);
    if (log == nullptr) return refuse(turn, from, request.ref, fail(Code::not_found, "the table has no change log"));

    std::optional<std::uint64_t> start;
    if (request.from == From::end) start = log->end();
    if (request.from == From::beginning) start = log->complete_after(request.joined_after);
    if (request.from == From::cursor && log->fits(request.cursor)) start = request.cursor;
    LogResponse response;
    response.ref = request.ref;
    response.epoch = parts_.agreed().epoch();
    response.has_gap = !start;
    response.end = log->end();
    response.next = start.value_or(response.end);

    const std::size_t limit = std::clamp<std::size_t>(request.limit, 1, log_records_max);
    std::uint64_t examined = 0;
    const Segment* segment = log->segment_at(response.next);
    for (; segment != nullptr && segment->data != nullptr && response.records.size() < limit &&
           examined < examined_bytes_most;
         segment = log->segment_at(response.next)) {
        examined += segment->bytes * (segment->end() - std::max(response.next, segment->first)) / segment->records;
        read_records(*segment, request.tokens, turn.now.wall, limit, response);
    }
    if (segment != nullptr && examined == 0) {
        if (loading_ >= segment_loads_most)
            return refuse(turn, from, request.ref, fail(Code::overloaded, "too many change logs are being read"));
        ++loading_;
        return logs_.load(turn, request.table, *segment, [this, from, request](const port::Turn& later) {
            --loading_;
            hear(later, from, request);
        });
    }
    if (segment == nullptr) {
        response.next = response.end;
        response.is_subscribed =
            request.subscribes && subscriptions_.add_share(turn.now.steady, from, request.table, request.tokens);
    }
    if (response.has_gap)
        (void)is_repaired(turn.now.steady, request.table, *log, response.end);
    else if (request.gap_end != 0)
        response.is_gap_repaired = is_repaired(turn.now.steady, request.table, *log, request.gap_end);
    (void)send_(turn, from, response);
}

}  // namespace ashlar::feed
