#include "client/call.h"

#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace ashlar::client {

using std::chrono::milliseconds;

namespace {

int code_of(const Fault& fault) {
    return fault.kind == Fault::Kind::unknown_call ? api.ERROR_UNSUPPORTED : fault.refusal.error_code;
}

std::string message_of(const Fault& fault) {
    return (fault.node.host.empty() ? "" : fault.node.text() + ": ") + fault.what();
}

}  // namespace

Pool::State& Pool::state() {
    State* old = state_.load();
    if (old != nullptr && old->process == ::getpid()) return *old;
    auto fresh = std::make_unique<State>();
    fresh->process = ::getpid();
    if (!state_.compare_exchange_strong(old, fresh.get())) return *old;
    // If there was an old state, this process is a forked child and the state is its parent's. Leak that state, because
    // another thread may have been changing it during the fork. Its idle connections are safe to close only if no
    // thread held the mutex.
    if (old != nullptr && old->mutex.try_lock()) old->idle.clear();
    return *fresh.release();
}

Call::Call(const Table& handle) : pool(*handle.pool_), table(handle.name_), options_(handle.options_) {
    restart();
    acquire();
}

Call::~Call() {
    release();
}

void Call::acquire() {
    if (lender_ != nullptr) return;
    Pool::State& state = pool.state();
    std::unique_lock lock(state.mutex);
    const auto place = state.queue.emplace(state.queue.end());
    const auto is_next = [&] { return place == state.queue.begin() && state.busy < pool.connections_max; };
    const bool has_turn = place->wait_until(lock, backoff.deadline, is_next);
    state.queue.erase(place);
    if (!state.queue.empty()) state.queue.front().notify_one();
    if (!has_turn)
        throw Unavailable("all " + std::to_string(pool.connections_max) + " connections stayed busy until the timeout");
    if (state.idle.empty()) state.idle.push_back(pool.prototype);
    if (facts.kind == TableKind::unknown) facts = state.tables[table];
    channel_ = std::move(state.idle.back());
    state.idle.pop_back();
    channel_.turn_to(first_node_ = state.node);
    ++state.busy;
    lender_ = &state;
}

void Call::release() {
    if (lender_ == nullptr) return;
    Pool::State& state = *std::exchange(lender_, nullptr);
    const std::lock_guard lock(state.mutex);
    if (moves_store_ && state.node == first_node_) state.node = channel_.at();
    state.idle.push_back(std::move(channel_));
    --state.busy;
    if (!state.queue.empty()) state.queue.front().notify_one();
}

void Call::restart() {
    const auto deadline = Clock::now() + options_.timeout - reserved_.value_or(Clock::duration::zero());
    backoff = {.attempts = std::numeric_limits<int>::max(), .deadline = deadline, .pause_ms = 10};
}

void Call::connect() {
    acquire();
    if (channel_.is_open()) return;
    thrift::RequestOptions unused;
    Retries retries{unused, Resend::always};
    run(retries, [](thrift::AshlarClient&) { return api.STATUS_OK; });
}

void set_consistency(thrift::RequestOptions& request, const TableOptions& options, bool is_read) {
    const Level level = is_read && options.consistency == Level::any ? Level::one : options.consistency;
    request.consistency.level = static_cast<std::int32_t>(level);
    if (options.owners_only) request.consistency.__set_owners_only(*options.owners_only);
    request.__isset.consistency = level != Level::table_default || options.owners_only.has_value();
}

void Call::run(Retries& retries, const std::function<std::int32_t(thrift::AshlarClient&)>& attempt) {
    acquire();
    const bool is_read = retries.resend == Resend::always;
    thrift::RequestOptions& options = retries.options = {};
    retries.kind = facts.kind;
    retries.met = &pool.met();
    if (!is_read) options.__set_request_id(new_request_id());
    set_consistency(options, options_, is_read);
    // One attempt gets a quarter of the timeout. The node is given slightly less, so that its own timeout error can
    // still arrive.
    constexpr std::int64_t travel_ms = 100;
    const std::int64_t share_ms = std::max<std::int64_t>(options_.timeout.count() / 4, 250) + travel_ms;
    const auto once = [&](const std::shared_ptr<Wire>& wire) {
        const auto left = std::chrono::duration_cast<milliseconds>(backoff.deadline - Clock::now());
        const std::int64_t span_ms = std::min<std::int64_t>(share_ms, left.count());
        if (span_ms < 2) throw Fault(Fault::Kind::unreachable, "the timeout expired before the request could be sent");
        retries.check_attempt();
        options.__set_timeout_ms(static_cast<std::int32_t>(std::max(span_ms - travel_ms, span_ms * 4 / 5)));
        wire->socket.timeout.deadline = backoff.deadline;
        thrift::AshlarClient client(wire);
        return attempt(client);
    };
    std::string last_refusal;
    try {
        channel_.timeout = {share_ms, backoff.deadline};
        const Repeat repeat = !is_read ? Repeat::never : is_optional() ? Repeat::if_unanswered : Repeat::elsewhere;
        channel_.ask(repeat, once, [&](const Fault& fault) {
            if (fault.kind == Fault::Kind::refused) last_refusal = message_of(fault);
            return go_on(fault, retries);
        });
    } catch (Fault& fault) {
        // The timeout may have cut the last attempt short, which says nothing about the cause.
        if (fault.is_unanswered() && !last_refusal.empty())
            fault.append("; an earlier attempt was refused by " + last_refusal);
        // Later calls should start at another node only if this one did not answer. An error reply is no reason to
        // switch, because every node might reject this request.
        if (!fault.is_unanswered() && !is_optional()) moves_store_ = false;
        // Writes skip their preceding read for a while after a read was denied. If the write is denied as well, try
        // reading again next time, because the user may soon be granted both permissions together.
        if (!is_read && fault.refusal.error_code == api.ERROR_NOT_AUTHORIZED) publish({facts.kind, {}});
        raise(fault, retries.doubt.has_value(), options.request_id);
    }
    was_resent = retries.doubt.has_value();
    if (pool.budget < Pool::budget_max) ++pool.budget;
}

bool Call::go_on(const Fault& fault, Retries& retries) {
    if (is_optional() && lacks_quorum(fault.refusal.error_code)) return false;
    // A table's rate limit applies on every node, so a rate-limited call is first retried on the same node. Such a
    // retry is not charged to the store's retry budget.
    const bool is_limited = fault.refusal.error_code == api.ERROR_OVERLOADED && fault.refusal.retry_after_ms > 0;
    if (!is_limited && pool.budget < 10) backoff.attempts = 0;
    if (!retries.go_on(fault, backoff)) return false;
    channel_.timeout.deadline = backoff.deadline;
    if (is_limited)
        moves_store_ = false;
    else
        pool.budget -= 10;
    const bool stays = is_limited && backoff.deadline - Clock::now() > options_.timeout * 3 / 4;
    if (!fault.is_unanswered() && !stays) channel_.move_on();
    return true;
}

void Call::raise(const Fault& fault, bool may_have_landed, const std::string& request_id) const {
    if (!may_have_landed) raise_unapplied(fault);
    OutcomeUnknown unknown("the write may or may not have been applied: " + message_of(fault), code_of(fault),
                           fault.refusal.reason);
    unknown.key = key_;
    unknown.request_id = request_id;
    throw unknown;
}

void raise_unapplied(const Fault& fault) {
    const int code = code_of(fault);
    if (code == 0 || is_transient(code) || is_disk_error(code))
        throw Unavailable(message_of(fault), code, fault.refusal.reason);
    throw Rejected(message_of(fault), code, fault.refusal.reason);
}

Entry Call::read(const std::string& key, bool without_values, Ttl touch) {
    thrift::GetRequest request;
    request.__isset.knows_value = false;  // The library reads only `values`.
    request.__set_key(key);
    if (without_values) request.__set_without_values(true);
    if (touch) request.__set_touch_s(touch->count());
    auto found = send(&thrift::AshlarClient::get, request, Resend::always);
    const TableKind plain = found.latest_wins ? TableKind::latest_wins : TableKind::keeps_siblings;
    publish({found.serial ? TableKind::serial : plain, {}});
    Entry out = entry(key, found.values, std::move(found.context));
    out.degraded = is_degraded(found);
    return out;
}

bool Call::try_read(const std::function<void()>& work) {
    if (Clock::now() < facts.unreadable_until) return false;
    const bool is_outermost = !is_optional();
    if (is_outermost) {
        connect();  // The write needs a connection too, so the search for a node may take the whole timeout.
        reserved_ = (backoff.deadline - Clock::now()) / 2;
        backoff.deadline -= *reserved_;
    }
    const auto end_reserve = [&] {
        if (is_outermost) backoff.deadline += *std::exchange(reserved_, std::nullopt);
    };
    try {
        work();
    } catch (const Error& error) {
        end_reserve();
        if (dooms_write(error.code)) throw;
        if (error.code == api.ERROR_NOT_AUTHORIZED) publish({facts.kind, Clock::now() + std::chrono::minutes(1)});
        return false;
    }
    end_reserve();
    return true;
}

TableKind Call::kind(const std::string& key) {
    // A serial table gives a causal context another meaning, so a write with a context must know at least that much.
    if (facts.kind == TableKind::unknown && !try_read([&] { read(key, true); }) && is_serial_in_ring())
        facts.kind = TableKind::serial;
    return facts.kind;
}

bool Call::is_serial_in_ring() {
    thrift::RequestOptions unused;
    Retries retries{unused, Resend::always};
    thrift::RingResponse ring;
    run(retries, [&](thrift::AshlarClient& client) {
        client.ring(ring = {}, {});
        return ring.status;
    });
    return std::ranges::any_of(ring.tables, [&](const auto& one) { return one.name == table && one.serial; });
}

void Call::publish(Pool::TableFacts learnt) {
    Pool::State& state = pool.state();
    const std::lock_guard lock(state.mutex);
    state.tables[table] = facts = learnt;
}

Entry make_entry(std::string origin, std::string key, std::vector<thrift::VersionValue>& values, std::string context) {
    using std::chrono::microseconds;
    Entry out{std::move(key), {}, {}, {}, !values.empty(), std::move(context), std::move(origin)};
    for (thrift::VersionValue& one : values) {
        const Time expires = one.__isset.expires_us ? Time(microseconds(one.expires_us)) : Time::max();
        out.versions.push_back({std::move(one.value), Time(microseconds(one.written_us)), expires});
        out.expires = std::max(out.expires.value_or(expires), expires);
    }
    std::ranges::stable_sort(out.versions, {}, &Version::written);
    return out;
}

void merge_siblings(const TableOptions& options, Entry& entry, bool falls_back_to_latest) {
    if (entry.versions.empty()) return;
    const Version& latest = entry.versions.back();
    if (std::ranges::all_of(entry.versions, [&](const Version& one) { return one.value == latest.value; })) {
        entry.value = latest.value;
    } else if (options.merge) {
        entry.value = options.merge(entry.versions);
    } else if (options.take_latest || falls_back_to_latest) {
        entry.value = latest.value;
        entry.expires = latest.expires;
    } else {
        Siblings error("the key has " + std::to_string(entry.versions.size()) +
                       " siblings: set `merge` or `take_latest` for the table");
        error.entry = entry;
        throw error;
    }
}

}  // namespace ashlar::client
