#include "features/feed/followers.h"

#include <algorithm>

#include "features/feed/admission.h"
#include "features/feed/coverage.h"
#include "features/feed/gap_rules.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

/// Each page that is being built is held in memory, so the number of attempts and the size of their pages together
/// follow limits.scan_bytes, within these bounds on the number.
constexpr std::uint64_t attempts_least = 4, attempts_most = 16;
/// One call begins at most this many reads in a turn, and all calls together use at most a quarter of
/// limits.requests_in_flight, so that other clients are neither delayed nor rejected.
constexpr std::size_t reads_at_once_most = 256, in_flight_part = 4;
/// A waiting call polls this often if some member cannot notify it of writes, or if it has missed records whose writes
/// anti-entropy has yet to replicate.
constexpr Duration attempt_pause = seconds(1);
/// Right after a feed was switched on, the first call waits this long for all members to learn of it.
constexpr Duration not_ready_pause = milliseconds(50), not_ready_most = seconds(1);
/// Even a non-waiting call pauses this long if it could make no progress, so that its client does not spin.
constexpr Duration stalled_pause = milliseconds(100);
/// The smallest lag that is reported to a follower that has not caught up, so that it cannot be rounded to 0.
constexpr Duration lag_least = milliseconds(1);

std::uint64_t attempts_allowed(const port::Limits& limits) {
    return std::clamp(limits.scan_bytes / limits.page_bytes, attempts_least, attempts_most);
}

std::size_t page_bytes(const port::Limits& limits) {
    return std::clamp<std::uint64_t>(limits.scan_bytes / attempts_least, 1, limits.page_bytes);
}

std::uint32_t count_unreachable(const std::vector<FetchedLog>& logs) {
    return static_cast<std::uint32_t>(std::ssize(logs) - std::ranges::count_if(logs, &FetchedLog::is_fetched));
}

Error too_few_to_catch_up(std::uint32_t unreachable, std::size_t members) {
    return fail(Code::unavailable,
                kit::text("the feed cannot catch up, because this node cannot read the change logs of ", unreachable,
                          " of ", members, " nodes; `ashlar status` shows them"));
}

Error too_few_logs() {
    return fail(Code::unavailable,
                "the feed must begin with a snapshot, but too many nodes are unreachable; `ashlar status` shows them");
}

/// Turns the error of a read into a retryable one. A replica may report, for example, a table that it does not know
/// yet, and the follower would mistake that for a permanent failure of its own call, and give up.
Error as_retryable(Error error) {
    if (error.code != Code::timed_out && error.code != Code::overloaded) error.code = Code::unavailable;
    return error;
}

/// Returns the last token up to which a snapshot may list keys now, or nothing if it must pause. A snapshot pauses at a
/// moving partition that was already writing to both its old and its new replicas when the snapshot began. Some earlier
/// writes may be only on the new replicas, and a scan misses them until reads have switched to those replicas.
std::optional<Token> listable_through(const Position& position, const ledger::Agreed& state) {
    if (state.epoch() < position.snapshot->began) return std::nullopt;
    const Token from = position.snapshot->after.token;
    const std::vector<port::RingSpan>& spans = state.move.spans;
    for (std::size_t i = 0; i < spans.size() && spans[i].first <= position.tokens.last; ++i) {
        if (spans[i].stage != port::MoveStage::joint || position.snapshot->began < spans[i].term) continue;
        if (from < spans[i].first) return spans[i].first - 1;
        if (i + 1 == spans.size() || from < spans[i + 1].first) return std::nullopt;
    }
    return position.tokens.last;
}

}  // namespace

Followers::Followers(const Parts& parts, const Send& send, bool& is_stirring)
    : parts_(parts),
      is_stirring_(is_stirring),
      logs_(parts, send),
      delivered_(parts.meter.metric("ashlar_feed_changes_total", "Changes that this node delivered to followers.")),
      snapshots_(parts.meter.metric("ashlar_feed_resyncs_total",
                                    "Snapshots that were begun because a follower may have missed changes.")) {}

bool Followers::defers(const port::Turn& turn, const port::Request& request) {
    if (request.call != port::Call::changes || !request.following->position) return false;
    const auto position = decode_position(*request.following->position);
    if (!position || position->cluster != parts_.agreed().origin || position->epoch <= parts_.agreed().epoch())
        return false;
    refuse_call(turn, request.ticket, later_epochs_.judge(turn, *position));
    return true;
}

void Followers::serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request, Duration wait) {
    const Instant now = turn.now.steady;
    const std::string& name = table.table->name;
    auto position = admit_position(parts_, table, request);
    if (position && table.table->changes.us == 0)
        position = fail(Code::unsupported,
                        kit::text("table '", name, "' has no change feed. To switch it on: ashlar table alter ", name,
                                  " --changes 24h"));
    if (!position) return refuse_call(turn, request.ticket, position.error());
    if (!request.following->position && request.user != nullptr) parts_.guard.audit().follows(now, request);

    while (calls_.contains(++last_id_)) continue;
    Call& call = calls_[last_id_];
    call.id = last_id_;
    call.ticket = request.ticket;
    call.position = std::move(*position);
    call.given_epoch = call.position.epoch;
    call.is_from_now = request.following->is_from_now && !request.following->position;
    call.waits = wait.us != 0;
    call.limit = request.limit == 0 ? parts_.limits.page_entries : std::min(request.limit, parts_.limits.page_entries);
    call.timeout = request.deadline - now;
    call.began = now;
    call.wait_until = now + wait;
    by_share_.emplace(call.share(), call.id);
    const auto gathering = gathering_.find(call.share());
    const bool gathers = call.waits && !call.position.is_behind && gathering != gathering_.end();
    look_at(gathers ? gathering->second : now, call);
}

void Followers::advance(const port::Turn& turn, Call& call) {
    using Stage = Call::Stage;
    const Instant now = turn.now.steady;
    if (call.reads != 0) return;
    tables::ServedTable* table = parts_.catalogue.find(call.position.table);
    if (table == nullptr) return fail_call(turn, call, fail(Code::not_found, "the table was dropped"));
    switch (call.stage) {
        case Stage::idle:
            if (call.wait_until <= now && call.notified_at == port::never) return answer(turn, call, call.idle_reply);
            [[fallthrough]];
        case Stage::due:
            call.deadline = std::min(now, call.wait_until) + call.timeout;
            if (attempts_ < attempts_allowed(parts_.limits) && queue_.empty()) return begin_attempt(turn, call, *table);
            call.stage = Stage::queued;
            queue_.push_back(call.id);
            return look_at(call.deadline, call);
        case Stage::queued:
            if (now < call.deadline) return begin_attempt(turn, call, *table);
            return fail_call(turn, call, fail(Code::overloaded, "this node is serving too many followers at once"));
        case Stage::fetching:
            if (call.fetch->awaited != 0) logs_.give_up(now, *call.fetch);
            return judge_logs(turn, call, *table);
        case Stage::listing:
            call.stage = Stage::reading;
            call.page.emplace(call.fetch, std::exchange(call.listing, std::nullopt), call.position.snapshot_first,
                              PageBuilder::Bounds{call.limit, page_bytes(parts_.limits)});
            [[fallthrough]];
        case Stage::reading:
            return read_keys(turn, call, *table);
    }
}

void Followers::begin_attempt(const port::Turn& turn, Call& call, tables::ServedTable& table) {
    Position& position = call.position;
    const auto unreplicated = is_unreplicated(*table.placement, parts_.catalogue.topology(), position.level());
    if (!unreplicated) return fail_call(turn, call, unreplicated.error());
    position.was_unreplicated = position.was_unreplicated || *unreplicated;
    follow_members(position, parts_.agreed());
    expiry_clock_.compare(turn.now.steady, position, parts_);
    const auto is_repaired = [](const LogCursor& log) { return log.state == LogCursor::State::repaired; };
    const auto is_down = [this](const LogCursor& log) { return parts_.health.state(log.node) == PeerState::down; };
    call.may_heal = (position.lost_logs != 0 || position.was_unreplicated != *unreplicated ||
                     std::ranges::any_of(position.logs, is_repaired)) &&
                    std::ranges::none_of(position.logs, is_down);
    ++attempts_;
    call.stage = Call::Stage::fetching;
    call.notified_at = port::never;
    look_at(turn.now.steady + response_time_most, call);
    call.fetch =
        logs_.fetch(turn, position, {call.limit, call.waits, call.waits && !call.may_heal}, [this, id = call.id] {
            const auto found = calls_.find(id);
            if (found != calls_.end()) look_at(Instant{0}, found->second);
        });
}

void Followers::judge_logs(const port::Turn& turn, Call& call, tables::ServedTable& table) {
    const Instant now = turn.now.steady;
    Position& position = call.position;
    const std::vector<FetchedLog>& logs = call.fetch->logs;
    const bool is_first = call.given_epoch.value == 0;
    if (is_first && now < call.began + not_ready_most &&
        std::ranges::count(logs, FetchedLog::State::not_ready, &FetchedLog::state) != 0) {
        end_attempt(call);
        position.epoch = {};
        position.logs.clear();
        return look_at(now + not_ready_pause, call);
    }
    note_gaps(position, *call.fetch);
    position.needs_snapshot =
        position.needs_snapshot || is_first || may_have_missed_changes(position, parts_.agreed(), *table.placement);
    if (position.needs_snapshot && begin_snapshot(call, table)) {
        if (!is_first) snapshots_.add();
        port::Followed followed;
        followed.snapshot_begins = position.snapshot.has_value();
        followed.is_caught_up = !followed.snapshot_begins;
        followed.unreachable = count_unreachable(logs);
        return answer(turn, call, followed);
    }
    if (is_first) return fail_call(turn, call, too_few_logs());
    list_keys(turn, call, table);
}

/// Starts a snapshot, which delivers all current keys, and moves the cursors to the ends of the logs. Returns false,
/// and changes nothing, if so many members are unreachable that the snapshot would have to be restarted at once.
bool Followers::begin_snapshot(Call& call, tables::ServedTable& table) {
    Position next = call.position;
    Epoch began = next.epoch;
    for (std::size_t place = 0; place < next.logs.size(); ++place) {
        const FetchedLog& log = call.fetch->logs[place];
        LogCursor& cursor = next.logs[place];
        if (log.is_fetched()) {
            cursor = {cursor.node, LogCursor::State::complete, log.end, log.epoch};
            began = std::max(began, log.epoch);
        } else if (cursor.next != 0) {
            cursor = {cursor.node, LogCursor::State::complete, cursor.next, cursor.epoch};
        } else {
            cursor = {cursor.node, LogCursor::State::gap, 0, next.epoch, 0, next.epoch};
        }
    }
    const auto unreplicated = is_unreplicated(*table.placement, parts_.catalogue.topology(), next.level());
    next.was_unreplicated = !unreplicated || *unreplicated;
    next.lost_logs = 0;
    next.needs_snapshot = false;
    if (next.epoch != parts_.agreed().epoch() || may_have_missed_changes(next, parts_.agreed(), *table.placement))
        return false;
    next.is_behind = !call.is_from_now;
    if (!call.is_from_now) next.snapshot = Snapshot{{next.tokens.first, {}}, began};
    call.position = std::move(next);
    return true;
}

/// A listing or a group of reads gets half of the remaining time, so that one that times out leaves time for the
/// others. A page's first reads get a little time even after the deadline, so that a slow member cannot stop the feed.
Duration Followers::time_for_reads(Instant now, const Call& call) {
    return std::max(Duration{(call.deadline - now).us / 2}, Duration{call.timeout.us / 8});
}

void Followers::list_keys(const port::Turn& turn, Call& call, tables::ServedTable& table) {
    const Position& position = call.position;
    call.stage = Call::Stage::listing;
    // If records were missed during the snapshot, it has to start again. It lists no more keys, because completing it
    // would tell the follower that nothing is missing.
    const bool lists = position.snapshot && !position.needs_snapshot;
    const bool is_past_share = lists && position.tokens.last < position.snapshot->after.token;
    if (is_past_share) call.listing.emplace();
    const auto through = lists && !is_past_share ? listable_through(position, parts_.agreed()) : std::nullopt;
    if (!through) return advance(turn, call);
    call.listed_through = *through;
    ++call.reads, ++reads_;
    const Instant until = turn.now.steady + time_for_reads(turn.now.steady, call);
    parts_.reads.list_keys(
        turn, {*this, port::Ticket{std::uint64_t{call.id} << 32}, table, position.level(), until, feed_reads},
        position.snapshot->after, call.limit);
}

void Followers::read_keys(const port::Turn& turn, Call& call, tables::ServedTable& table) {
    const Instant now = turn.now.steady;
    const std::size_t allowed = parts_.limits.requests_in_flight / in_flight_part;
    const std::size_t room = std::clamp<std::size_t>(allowed - std::min(allowed, reads_), 1, reads_at_once_most);
    const Duration time = time_for_reads(now, call);
    const bool has_time = now + time < call.deadline || call.page->is_empty();
    const std::vector<std::size_t> numbers = has_time ? call.page->choose(room) : std::vector<std::size_t>{};
    if (numbers.empty()) return finish_page(turn, call, table);
    call.reads += numbers.size();
    reads_ += numbers.size();
    for (const std::size_t number : numbers)
        parts_.reads.read_key(turn,
                              {*this, port::Ticket{std::uint64_t{call.id} << 32 | number}, table, call.position.level(),
                               now + time, feed_reads},
                              call.page->key(number));
}

void Followers::finish_page(const port::Turn& turn, Call& call, tables::ServedTable& table) {
    const Instant now = turn.now.steady;
    Position& position = call.position;
    const std::vector<FetchedLog>& logs = call.fetch->logs;
    const PageBuilder::Page page = call.page->finish(position);
    const std::uint32_t unreachable = count_unreachable(logs);
    const bool is_cut_off = 2 * std::size_t{unreachable} >= logs.size();
    // While some nodes are down, a key that could not be read is expected to fail again. A waiting call therefore does
    // not report that failure, and waits for other changes instead.
    const bool expects_failure = page.is_held && unreachable != 0 && !is_cut_off && call.waits;
    if (const auto& failure = call.page->failure() && !expects_failure ? call.page->failure() : call.listing_failure;
        failure && !page.has_moved)
        return fail_call(turn, call, as_retryable(*failure));
    const bool is_covered = covers_all_writes(logs, position, parts_.agreed(), table, parts_.catalogue.topology());

    const auto is_of_this_epoch = [&](const FetchedLog& log) {
        return log.is_fetched() && log.epoch <= position.epoch;
    };
    const bool heals = call.may_heal && page.is_at_end && position.epoch == parts_.agreed().epoch() &&
                       std::ranges::all_of(logs, is_of_this_epoch);
    if (heals) {
        const auto unreplicated = is_unreplicated(*table.placement, parts_.catalogue.topology(), position.level());
        position.was_unreplicated = !unreplicated || *unreplicated;
        position.lost_logs = 0;
    }
    note_repairs(position, *call.fetch, heals);

    port::Followed followed;
    followed.snapshot_ends = page.snapshot_ends;
    followed.is_caught_up = page.is_at_end && is_covered && !position.snapshot && !position.needs_snapshot;
    followed.lag = page.oldest ? now - *page.oldest : Duration{0};
    if (!is_covered) followed.lag = std::max(followed.lag, lag_of_missing_logs(now, call));
    if (!followed.is_caught_up && !position.snapshot) followed.lag = std::max(followed.lag, lag_least);
    followed.unreachable = unreachable;
    position.is_behind = !followed.is_caught_up;
    if (followed.is_caught_up && std::ranges::any_of(position.logs, &LogCursor::has_gap))
        for (std::size_t place = 0; place < logs.size(); ++place)
            if (logs[place].is_fetched()) position.logs[place].is_bridged = position.logs[place].has_gap();
    // If the position's list of members has changed, return it at once. The client must know of a new member before
    // that member can leave again, or the loss of its log would go unnoticed.
    if (page.has_moved || position.epoch != call.given_epoch || position.epoch != parts_.agreed().epoch()) {
        parts_.guard.charge(position.table, page.changes.size());
        delivered_.add(static_cast<std::int64_t>(page.changes.size()));
        return answer(turn, call, followed, page.changes);
    }
    if (position.needs_snapshot && !call.waits) return fail_call(turn, call, too_few_logs());
    // Fail rather than wait if half of the members are unreachable or the call does not wait. The client then retries
    // at another node, which may reach more members.
    if (!is_covered && unreachable != 0 && (is_cut_off || !call.waits))
        return fail_call(turn, call, too_few_to_catch_up(unreachable, logs.size()));
    if (!followed.is_caught_up) call.wait_until = std::max(call.wait_until, call.began + stalled_pause);
    if (call.wait_until <= now) return answer(turn, call, followed);
    wait(now, call, followed);
}

/// Estimates the lag that unreachable members cause: the longest time for which one of their logs has gone unread.
Duration Followers::lag_of_missing_logs(Instant now, const Call& call) const {
    Instant since = now;
    for (std::size_t place = 0; place < call.fetch->logs.size(); ++place)
        if (!call.fetch->logs[place].is_fetched())
            since = std::min(since, logs_.unread_since(call.position.logs[place].node));
    return now - since;
}

void Followers::wait(Instant now, Call& call, const port::Followed& reply) {
    Instant next = call.wait_until;
    const Instant soon = now + attempt_pause;
    for (const FetchedLog& log : call.fetch->logs)
        next = std::min(next, log.quiet_until.us == 0 ? soon : log.quiet_until);
    if (!reply.is_caught_up || call.may_heal || std::ranges::any_of(call.position.logs, &LogCursor::has_gap))
        next = std::min(next, soon);
    if (call.notified_at != port::never) next = std::min(next, call.notified_at);
    end_attempt(call);
    call.stage = Call::Stage::idle;
    call.idle_reply = reply;
    look_at(std::max(next, now + gather_time), call);
}

void Followers::answer(const port::Turn& turn, Call& call, port::Followed followed,
                       std::span<const port::ReplyItem> changes) {
    const Position& position = call.position;
    const Bytes bytes = encode_position(position);
    followed.position = bytes;
    if (position.snapshot) {
        const Token covered = std::min(position.snapshot->after.token, position.tokens.last) - position.tokens.first;
        followed.snapshot_milli =
            static_cast<std::uint32_t>(covered / ((position.tokens.last - position.tokens.first) / 1000 + 1));
    }
    port::Reply reply;
    reply.call = port::Call::changes;
    reply.items = changes;
    reply.followed = &followed;
    turn.effects.reply(call.ticket, reply);
    end(call);
}

void Followers::fail_call(const port::Turn& turn, Call& call, Error error) {
    refuse_call(turn, call.ticket, std::move(error));
    end(call);
}

void Followers::end_attempt(Call& call) {
    if (call.fetch != nullptr) --attempts_;
    call.stage = Call::Stage::due;
    call.page.reset();
    call.fetch.reset();
    call.listing.reset();
    call.listing_failure.reset();
}

void Followers::end(Call& call) {
    end_attempt(call);
    timers_.erase({call.timer, call.id});
    by_share_.erase({call.share(), call.id});
    const std::uint32_t id = call.id;
    calls_.erase(id);
}

/// Makes sure that advance() is called for the call no later than `when`.
void Followers::look_at(Instant when, Call& call) {
    if (call.timer <= when) return;
    timers_.erase({call.timer, call.id});
    call.timer = when;
    timers_.emplace(when, call.id);
}

/// Counts a read as finished. Returns the call to which it belongs, or nullptr if that call has ended.
Followers::Call* Followers::finish_read(port::Ticket ticket) {
    --reads_;
    const auto found = calls_.find(static_cast<std::uint32_t>(ticket.value >> 32));
    if (found == calls_.end()) return nullptr;
    if (--found->second.reads == 0) {
        look_at(Instant{0}, found->second);
        is_stirring_ = true;
    }
    return &found->second;
}

void Followers::found(port::Ticket ticket, const port::ReplyItem& item) {
    if (Call* call = finish_read(ticket)) call->page->found(static_cast<std::uint32_t>(ticket.value), item);
}

void Followers::listed(port::Ticket ticket, std::span<const request::ScanPlace> keys,
                       std::optional<request::ScanPlace> next) {
    Call* call = finish_read(ticket);
    if (call == nullptr) return;
    const Token last = call->listed_through;
    Listing& listing = call->listing.emplace();
    listing.keys.assign(keys.begin(), std::ranges::upper_bound(keys, last, {}, &request::ScanPlace::token));
    if (next && next->token <= last)
        listing.next = std::move(next);
    else if (last != call->position.tokens.last)
        listing.next = request::ScanPlace{last + 1, {}};
}

void Followers::failed(port::Ticket ticket, const Error& error) {
    Call* call = finish_read(ticket);
    if (call == nullptr) return;
    if (call->stage == Call::Stage::listing)
        call->listing_failure = error;
    else
        call->page->failed(static_cast<std::uint32_t>(ticket.value), error);
}

void Followers::hear(Instant now, NodeId from, const WriteNotice& notice) {
    logs_.hear(from, notice);
    const LogClient::Share share{notice.table, notice.tokens};
    const bool concerns_all = notice.table.value == 0;
    if (!concerns_all) gathering_.try_emplace(share, now + gather_time);
    for (auto at = concerns_all ? by_share_.begin() : by_share_.lower_bound({share, 0});
         at != by_share_.end() && (concerns_all || at->first == share); ++at) {
        Call& call = calls_.at(at->second);
        call.notified_at = std::min(call.notified_at, now);
        if (call.stage == Call::Stage::idle) look_at(now + gather_time, call);
    }
}

/// Handles a lost connection. If the member had promised to report its next write, that notice may be lost, so the
/// waiting calls are woken. They are not woken otherwise, because a member that keeps failing would then wake them at
/// every poll.
void Followers::lost(Instant now, NodeId node) {
    logs_.lost(node);
    if (logs_.has_promise(node)) hear(now, node, WriteNotice{});
}

void Followers::end_waits(const port::Turn& turn) {
    logs_.forget_promises();
    for (auto at = calls_.begin(); at != calls_.end();) {
        Call& call = (at++)->second;
        call.wait_until = turn.now.steady;
        if (call.stage == Call::Stage::idle) answer(turn, call, call.idle_reply);
    }
}

void Followers::abandon(port::Ticket ticket) {
    if (calls_.empty()) return;
    abandoned_.insert(ticket);
    is_stirring_ = true;
}

void Followers::end_abandoned_waits(Instant now) {
    for (auto& [id, call] : calls_) {
        if (!abandoned_.contains(call.ticket)) continue;
        call.wait_until = now;
        if (call.stage == Call::Stage::idle) look_at(now, call);
    }
    abandoned_.clear();
}

void Followers::close(const port::Turn& turn) {
    while (!calls_.empty())
        fail_call(turn, calls_.begin()->second, fail(Code::closed, "this node is stopping; use another node"));
}

void Followers::pump(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    expiry_clock_.observe(turn.now);
    if (!abandoned_.empty()) end_abandoned_waits(now);
    std::erase_if(gathering_, [now](const auto& one) { return one.second <= now; });
    const auto move_on = [&](std::uint32_t id) {
        Call& call = calls_.at(id);
        timers_.erase({std::exchange(call.timer, port::never), id});
        advance(turn, call);
    };
    // A call that becomes due again continues in the next turn, so that other requests are served in between.
    std::vector<std::uint32_t> due;
    for (auto at = timers_.begin(); at != timers_.end() && at->first <= now; ++at) due.push_back(at->second);
    for (const std::uint32_t id : due) move_on(id);
    while (!queue_.empty() && attempts_ < attempts_allowed(parts_.limits)) {
        const std::uint32_t id = queue_.front();
        queue_.pop_front();
        if (calls_.contains(id)) move_on(id);
    }
    if (now < next_expiry_) return;
    next_expiry_ = now + subscription_time;
    logs_.drop_expired(now);
}

}  // namespace ashlar::feed
