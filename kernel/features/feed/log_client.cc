#include "features/feed/log_client.h"

#include <algorithm>

namespace ashlar::feed {
namespace {

constexpr Duration silent_member_pause = seconds(1);
/// A member that is an epoch behind is polled this often, so that followers' positions soon record its new epoch.
constexpr Duration lagging_member_pause = milliseconds(200);
/// A fetch asks all members together for about 8 pages of records, but asks each member for at least 64 records.
constexpr std::size_t pages_asked = 8, records_asked_least = 64;
constexpr std::uint32_t held_records_asked = 128;
constexpr std::size_t promises_most = 200'000;

LogRequest request_for(const Position& position, const LogCursor& cursor) {
    using From = LogRequest::From;
    LogRequest request;
    request.table = position.table;
    request.tokens = position.tokens;
    // A cursor in state `joined` with epoch 0 belongs to a new position, which starts at the end of the log.
    const bool has_joined = cursor.state == LogCursor::State::joined && cursor.epoch.value != 0;
    request.from = cursor.next != 0 ? From::cursor : has_joined ? From::beginning : From::end;
    request.cursor = cursor.next;
    request.joined_after = cursor.epoch;
    request.gap_end = cursor.state == LogCursor::State::gap ? cursor.gap_end : 0;
    return request;
}

}  // namespace

bool LogClient::answer_from_promise(Instant now, const Share& share, const LogCursor& cursor, FetchedLog& log) const {
    const auto found = quiet_.find({cursor.node, share});
    if (found == quiet_.end() || cursor.state != LogCursor::State::complete) return false;
    const Quiet& quiet = found->second;
    if (quiet.until <= now || cursor.next < quiet.from || quiet.end < cursor.next) return false;
    log.state = FetchedLog::State::fetched;
    log.epoch = quiet.epoch;
    log.next = log.end = quiet.end;
    log.quiet_until = quiet.until;
    return true;
}

std::shared_ptr<Fetch> LogClient::fetch(const port::Turn& turn, const Position& position, const Options& options,
                                        std::function<void()> on_complete) {
    const Instant now = turn.now.steady;
    const Share share{position.table, position.tokens};
    const auto out = std::make_shared<Fetch>();
    out->logs.resize(position.logs.size());
    std::vector<std::size_t> asked;
    for (std::size_t place = 0; place < position.logs.size(); ++place) {
        const LogCursor& cursor = position.logs[place];
        if (parts_.health.state(cursor.node) == PeerState::down ||
            std::ranges::binary_search(parts_.agreed().move.dead, cursor.node))
            out->logs[place].state = FetchedLog::State::unreachable;
        else if (!options.trusts_notices || !answer_from_promise(now, share, cursor, out->logs[place]))
            asked.push_back(place);
    }
    std::vector<std::size_t> held;
    for (std::size_t place = 0; place < position.logs.size(); ++place)
        if (position.logs[place].held != 0 && out->logs[place].state != FetchedLog::State::unreachable)
            held.push_back(place);
    if (!held.empty()) out->held.resize(position.logs.size());
    out->awaited = asked.size() + held.size();
    if (out->awaited == 0) on_complete();
    for (const std::size_t place : asked) {
        const LogCursor& cursor = position.logs[place];
        LogRequest request = request_for(position, cursor);
        request.subscribes = options.subscribes;
        request.limit = static_cast<std::uint32_t>(std::min<std::size_t>(
            options.limit, std::max(records_asked_least, pages_asked * options.limit / asked.size())));
        ask(turn, request, {out, &out->logs[place], cursor.node, share, request.cursor, now, on_complete});
    }
    // Fetches each log again from its first unreadable key. Few records are requested, as the key may fail again.
    for (const std::size_t place : held) {
        const LogCursor& cursor = position.logs[place];
        LogRequest request = request_for(position, {cursor.node, LogCursor::State::complete, cursor.held});
        request.limit = std::min(options.limit, held_records_asked);
        ask(turn, request, {out, &out->held[place], cursor.node, share, cursor.held, now, on_complete, cursor.next});
    }
    return out;
}

void LogClient::ask(const port::Turn& turn, LogRequest request, const Pending& pending) {
    request.ref.value = parts_.run_id + ++requests_;
    if (const auto silent = silent_.find(pending.node); silent != silent_.end()) {
        finish(pending, FetchedLog::State::unreachable);
        if (turn.now.steady < silent->second) return;
        silent->second = turn.now.steady + silent_member_pause;
        (void)send_(turn, pending.node, request);
        return;
    }
    pending_.emplace(request.ref.value, pending);
    if (send_(turn, pending.node, request)) return;
    pending_.erase(request.ref.value);
    finish(pending, FetchedLog::State::unreachable);
}

void LogClient::finish(const Pending& pending, FetchedLog::State state) {
    pending.log->state = state;
    if (--pending.fetch->awaited == 0) pending.on_complete();
}

void LogClient::give_up(Instant now, Fetch& fetch) {
    std::erase_if(pending_, [&](const auto& one) {
        const Pending& pending = one.second;
        if (pending.fetch.get() != &fetch) return false;
        silent_[pending.node] = now;
        pending.log->state = FetchedLog::State::unreachable;
        return true;
    });
    fetch.awaited = 0;
}

/// Records that a member has promised to report its next record, and which range of its log is known to have no records
/// for the followed tokens. Only a response can extend that range. The absence of notices proves nothing, because a
/// notice can be lost.
void LogClient::keep_promise(const Pending& pending, FetchedLog& log) {
    if (quiet_.size() >= promises_most) return;
    Quiet& quiet = quiet_[{pending.node, pending.share}];
    const std::uint64_t from = !log.records.empty()                 ? log.records.back().number + 1
                               : log.has_gap || pending.cursor == 0 ? log.end
                                                                    : pending.cursor;
    if (from < quiet.from || quiet.end < from) quiet.from = from;
    quiet.end = log.end;
    quiet.epoch = log.epoch;
    const bool is_lagging = log.epoch < parts_.agreed().epoch();
    log.quiet_until = quiet.until = pending.sent + (is_lagging ? lagging_member_pause : subscription_time);
}

void LogClient::hear(Instant now, NodeId from, const LogResponse& response) {
    silent_.erase(from);
    const auto found = pending_.find(response.ref.value);
    if (found == pending_.end() || found->second.node != from) return;
    const Pending pending = std::move(pending_.extract(found).mapped());
    FetchedLog& log = *pending.log;
    log.epoch = response.epoch;
    if (!response.fault.none()) {
        const bool is_lagging = response.fault.error().code == Code::not_found;
        return finish(pending, is_lagging ? FetchedLog::State::not_ready : FetchedLog::State::unreachable);
    }
    read_at_[from] = now;
    log.has_gap = response.has_gap;
    log.is_gap_repaired = response.is_gap_repaired;
    log.next = response.next;
    log.end = response.end;
    log.next_at = Instant{now.us - response.next_age.us};
    log.records.reserve(response.records.size());
    for (const LogRecord& record : response.records)
        log.records.push_back({record.number, Instant{now.us - record.age.us}, Bytes(record.key)});
    if (pending.until != 0) {
        std::erase_if(log.records, [&](const FetchedLog::Record& record) { return record.number >= pending.until; });
        log.next = std::min(log.next, pending.until);
        log.end = pending.until;
    } else if (response.is_subscribed) {
        keep_promise(pending, log);
    } else if (log.has_gap || !log.records.empty()) {
        quiet_.erase({from, pending.share});
    }
    finish(pending, FetchedLog::State::fetched);
}

void LogClient::hear(NodeId from, const WriteNotice& notice) {
    if (notice.table.value != 0) {
        quiet_.erase({from, {notice.table, notice.tokens}});
        return;
    }
    for (auto at = quiet_.lower_bound({from, {}}); at != quiet_.end() && at->first.first == from;)
        at = quiet_.erase(at);
}

bool LogClient::has_promise(NodeId node) const {
    const auto first = quiet_.lower_bound({node, {}});
    return first != quiet_.end() && first->first.first == node;
}

void LogClient::lost(NodeId node) {
    std::erase_if(pending_, [node](const auto& one) {
        if (one.second.node == node) finish(one.second, FetchedLog::State::unreachable);
        return one.second.node == node;
    });
}

Instant LogClient::unread_since(NodeId node) const {
    const auto found = read_at_.find(node);
    return found == read_at_.end() ? began_ : found->second;
}

void LogClient::drop_expired(Instant now) {
    began_ = std::min(began_, now);
    std::erase_if(read_at_, [this](const auto& one) { return parts_.agreed().member(one.first) == nullptr; });
    std::erase_if(quiet_, [now](const auto& one) { return one.second.until <= now; });
    std::erase_if(silent_, [now](const auto& one) { return one.second + subscription_time <= now; });
}

}  // namespace ashlar::feed
