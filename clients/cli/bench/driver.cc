#include "bench/driver.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <numeric>
#include <utility>

#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "ashlar_constants.h"

namespace ashlar::cli::bench {
namespace {

using namespace std::chrono_literals;
using Clock = Driver::Clock;

constexpr auto tick = 100ms;
/// The pause after a refusal, unless the server asks for a longer one.
constexpr auto pause_after_refusal = 20ms;
/// Extra time after the timeout, so that the server's own timeout error can arrive.
constexpr auto grace = 1s;
constexpr int reach_ms = 2000;

/// A simulated application (see Driver::apply) retries a request for this long.
constexpr auto retry_for = 15s;

Clock::duration length(double seconds) {
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

/// Returns the key's number, or nothing if the key does not belong to the benchmark.
std::optional<std::int64_t> number_of(std::string_view key, std::string_view key_begins) {
    if (!key.starts_with(key_begins)) return std::nullopt;
    key.remove_prefix(key_begins.size());
    std::int64_t out = 0;
    const auto [end, problem] = std::from_chars(key.data(), key.data() + key.size(), out);
    if (problem != std::errc() || end != key.data() + key.size()) return std::nullopt;
    return out;
}

std::int64_t microseconds_since(Clock::time_point then) {
    return std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - then).count();
}

}  // namespace

Driver::Driver(Protocol& protocol, const Workload& workload, Target target, std::uint32_t run)
    : protocol_(protocol),
      workload_(workload),
      target_(std::move(target)),
      chooser_(workload, run),
      values_(run, workload.value_bytes),
      history_(workload.keys),
      connections_(static_cast<std::size_t>(target_.connections)),
      poll_(::epoll_create1(EPOLL_CLOEXEC)) {}

Driver::~Driver() {
    ::close(poll_);
}

/// Opens the connections. Servers that cannot be reached are skipped, as an application would skip them.
Result<Done> Driver::connect() {
    std::vector<std::size_t> servers(target_.endpoints.size());
    std::iota(servers.begin(), servers.end(), 0);
    for (std::size_t i = 0; i < connections_.size(); ++i) {
        Connection& connection = connections_[i];
        while (!connection.link) {
            connection.endpoint = servers[i % servers.size()];
            auto link = Link::open(target_.endpoints[connection.endpoint], target_.keys, target_.timeout_ms);
            if (!link && servers.size() == 1) return link.failure();
            if (link)
                connection.link = std::move(*link);
            else
                std::erase(servers, connection.endpoint);
        }
        watch(i);
        idle_.push_back(i);
    }
    return Done{};
}

void Driver::watch(std::size_t at) {
    connections_[at].prefix = protocol_.preface();
    epoll_event event{};
    event.events = EPOLLIN | EPOLLOUT | EPOLLET;
    event.data.u64 = at;
    ::epoll_ctl(poll_, EPOLL_CTL_ADD, connections_[at].link->descriptor(), &event);
}

Tally Driver::fill(const EachSecond& each_second) {
    filled_ = 0;
    return work(Work::fills, 0, 0, each_second);
}

Tally Driver::run(double rate, double seconds, const EachSecond& each_second) {
    return work(Work::runs, rate, seconds, each_second);
}

Tally Driver::work(Work kind, double rate, double seconds, const EachSecond& each_second) {
    kind_ = kind;
    tally_ = {};
    const auto began = Clock::now();
    const auto end = kind == Work::fills ? Clock::time_point::max() : began + length(seconds);
    const auto distance = rate > 0 ? length(1 / rate) : Clock::duration::zero();
    auto next_due = began, next_second = began + 1s, next_look = began + tick;
    bool goes_on = true;
    while (true) {
        auto now = Clock::now();
        while (goes_on && now < end && !idle_.empty() && (rate <= 0 || next_due <= now)) {
            const std::size_t at = idle_.back();
            idle_.pop_back();
            if (connections_[at].is_busy || !connections_[at].link) continue;
            if (kind == Work::fills && filled_ == workload_.keys && again_.empty()) {
                idle_.push_back(at);
                break;
            }
            begin(at, rate > 0 ? next_due : now);
            next_due += distance;
        }
        if (now >= next_look) {
            check_connections(now);
            next_look = now + tick;
        }
        if (now >= next_second) {
            tally_.end_second();
            tally_.lasted_s = std::chrono::duration<double>(now - began).count();
            if (!each_second(tally_)) goes_on = false;
            next_second += 1s;
        }
        const bool is_full = kind == Work::fills && filled_ == workload_.keys && again_.empty();
        if (busy_ == 0 && (!goes_on || is_full || now >= end)) break;
        wait(std::min({next_look, next_second, rate > 0 && now < end && !idle_.empty() ? next_due : next_look}));
    }
    const auto ended = std::min(Clock::now(), end);
    if (rate > 0 && next_due < ended) tally_.unsent = (ended - next_due) / distance;
    tally_.lasted_s = std::chrono::duration<double>(Clock::now() - began).count();
    tally_.end();
    return std::exchange(tally_, {});
}

void Driver::apply(const Steer& steer) {
    kind_ = Work::applies;
    turns_.resize(static_cast<std::size_t>(workload_.keys));
    std::iota(turns_.begin(), turns_.end(), 0);
    unread_.assign(turns_.size(), false);
    auto next_due = Clock::now(), next_look = next_due;
    Clock::duration distance{};
    for (std::size_t at = 0;;) {
        const auto now = Clock::now();
        if (now >= next_look) {
            check_connections(now);
            idle_.clear();  // This loop also assigns requests to disconnected connections, so it does not use idle_.
            const std::optional<double> rate = steer(std::exchange(tally_, {}));
            if (!rate || (busy_ == 0 && turns_.empty())) return;
            if (*rate == 0) kind_ = Work::reads_back;
            distance = *rate == 0 ? Clock::duration() : length(2 / *rate);
            next_due = std::clamp(next_due, now - 1s, now + distance);
            next_look = now + tick;
        }
        if (kind_ == Work::reads_back)
            while (!turns_.empty() && !unread_[static_cast<std::size_t>(turns_.front())]) turns_.pop_front();
        const bool may_begin = busy_ < connections_.size() && !turns_.empty();
        if (!may_begin || now < next_due) {
            wait(may_begin ? std::min(next_due, next_look) : next_look);
            continue;
        }
        do at = (at + 1) % connections_.size();
        while (connections_[at].is_busy);
        begin(at, now);
        next_due += distance;
    }
}

void Driver::wait(Clock::time_point until) {
    const auto waits = std::max(std::chrono::duration_cast<std::chrono::nanoseconds>(until - Clock::now()), 0ns);
    const timespec pause{static_cast<time_t>(waits / 1s), static_cast<long>((waits % 1s).count())};
    // epoll_wait() has a resolution of milliseconds, which is too coarse for scheduled requests.
    pollfd ready{poll_, POLLIN, 0};
    if (::ppoll(&ready, 1, &pause, nullptr) <= 0) return;
    std::array<epoll_event, 256> events{};
    const int count = ::epoll_wait(poll_, events.data(), static_cast<int>(events.size()), 0);
    for (int i = 0; i < count; ++i) on_ready(events.at(static_cast<std::size_t>(i)).data.u64);
}

std::string Driver::key_of(std::int64_t number) const {
    constexpr std::size_t width = 12;
    const std::string digits = std::to_string(number);
    std::string out = workload_.key_begins;
    out.append(width - std::min(width, digits.size()), '0').append(digits);
    return out;
}

void Driver::choose(Request& request) {
    if (is_application()) {
        request.step = kind_ == Work::applies ? Step::modify : Step::read;
        request.key = turns_.front();
        turns_.pop_front();
        return;
    }
    if (kind_ == Work::fills) {
        request.step = Step::insert;
        if (filled_ < workload_.keys) {
            request.key = filled_++;
        } else {
            request.key = again_.back();
            again_.pop_back();
        }
        return;
    }
    request.step = chooser_.step();
    if (request.step == Step::insert)
        request.key = history_.add_key();
    else if (request.step != Step::scan)
        request.key = chooser_.key(history_.keys());
}

void Driver::begin(std::size_t at, Clock::time_point due) {
    Connection& connection = connections_[at];
    Request& request = connection.request = {};
    request.due = due;
    choose(request);
    connection.is_busy = true;
    ++busy_;
    if (request.step == Step::update && workload_.conditional) return write(at, contexts_[request.key]);
    if (request.step == Step::update || request.step == Step::insert) return write(at, {});
    request.call = request.step == Step::scan ? Call::scan : Call::get;
    request.oldest = history_.oldest(request.key);
    send(at);
}

void Driver::write(std::size_t at, const std::string& context) {
    Request& request = connections_[at].request;
    request.call = Call::put;
    request.version = history_.begin(request.key);
    request.context = context;
    if (is_application()) request.id = new_request_id();
    send(at);
}

void Driver::send(std::size_t at) {
    Connection& connection = connections_[at];
    Request& request = connection.request;
    request.sent = Clock::now();
    request.waits_for = connection.link ? "" : "no node can be reached";
    if (!connection.link) return;
    if (!request.id.empty()) protocol_.set_repeated(std::exchange(request.was_sent, true));
    if (request.call == Call::put) values_.make(request.key, request.version, value_);
    const std::string_view bytes = request.call == Call::scan ? protocol_.scan(connection.page, chooser_.scan_entries())
                                   : request.call == Call::get
                                       ? protocol_.get(key_of(request.key))
                                       : protocol_.put(key_of(request.key), value_, request.context, request.id);
    std::string prefix = std::exchange(connection.prefix, {});
    if (!connection.link->send(prefix.empty() ? bytes : prefix.append(bytes))) drop_link(at, "the connection broke");
}

void Driver::on_ready(std::size_t at) {
    Connection& connection = connections_[at];
    if (!connection.link) return;
    if (!connection.link->flush() || !connection.link->receive()) return drop_link(at, "the connection broke");
    std::string& received = connection.link->received;
    if (received.empty()) return;
    const auto size = protocol_.size_of(received);
    // An idle connection may receive bytes that are not an answer, such as the control frames of HTTP/2.
    if (!size || (*size != 0 && !connection.is_busy)) return drop_link(at, "the server does not speak this protocol");
    if (*size == 0 || received.size() < *size) return;
    const Answer answer = protocol_.read(connection.request.call, std::string_view(received).substr(0, *size));
    received.erase(0, *size);
    connection.prefix = answer.acknowledgement;
    handle_answer(at, answer);
}

void Driver::handle_answer(std::size_t at, const Answer& answer) {
    using Outcome = History::Outcome;
    Connection& connection = connections_[at];
    Request& request = connection.request;
    if (!answer.is_done && is_application() && is_transient(answer.error_code)) return drop_link(at, answer.refusal);
    if (answer.is_done && workload_.conditional && request.call != Call::scan) contexts_[request.key] = answer.context;
    // A serial table refuses the write if another connection has changed the key first.
    const bool has_lost = answer.error_code == thrift::g_ashlar_constants.ERROR_CONFLICT && !request.context.empty();
    if (answer.is_stale || has_lost) {
        request.context = answer.context;
        return send(at);
    }
    if (!answer.is_done) {
        connection.rests_until =
            Clock::now() +
            std::max<Clock::duration>(std::chrono::milliseconds(answer.retry_after_ms), pause_after_refusal);
        return finish(at, answer.may_have_landed ? Outcome::unknown : Outcome::refused, answer.refusal);
    }
    if (request.call == Call::get) check(request, answer.values);
    if (request.call == Call::scan) {
        check(answer.entries);
        connection.page = answer.page;
    }
    if (request.call == Call::get && request.step == Step::modify) {
        if (is_application())
            tally_.add_answer(Step::read, microseconds_since(std::exchange(request.due, Clock::now())));
        return write(at, answer.context);
    }
    finish(at, Outcome::written, {});
}

/// Returns the newest version among the values, or nothing if a value is not one that the benchmark wrote to this key.
std::optional<std::uint32_t> Driver::newest_of(std::int64_t key, const std::vector<std::string>& values) {
    std::uint32_t newest = 0;
    for (const std::string& value : values) {
        const Values::Stamp stamp = values_.read(key, value);
        if (!stamp.is_right) {
            ++tally_.checks.wrong;
            return std::nullopt;
        }
        newest = std::max(newest, stamp.version);
    }
    if (values.size() > 1) ++tally_.checks.siblings;
    return newest;
}

/// Checks the entries of a scan for corruption only. Staleness is checked only for reads of single keys.
void Driver::check(const std::vector<Found>& entries) {
    for (const Found& entry : entries) {
        const auto number = number_of(entry.key, workload_.key_begins);
        if (number && newest_of(*number, entry.values)) ++tally_.checks.right;
    }
}

void Driver::check(const Request& request, const std::vector<std::string>& values) {
    Checks& checks = tally_.checks;
    const auto newest = newest_of(request.key, values);
    const bool is_right = newest && *newest >= request.oldest;
    if (!is_right) checks.bad_key = key_of(request.key);
    if (is_application()) {
        const auto key = static_cast<std::size_t>(request.key);
        if (unread_[key] && is_right) ++checks.proven;
        unread_[key] = false;
    }
    if (!newest) return;
    if (!is_right)
        ++(values.empty() ? checks.missing : checks.outdated);
    else
        ++(values.empty() ? checks.absent : checks.right);
}

void Driver::finish(std::size_t at, History::Outcome outcome, const std::string& why) {
    Connection& connection = connections_[at];
    const Request& request = connection.request;
    // A simulated write replaces only what it read, so if it arrives late it cannot undo later writes.
    const bool is_harmless = is_application() && outcome == History::Outcome::unknown;
    if (request.version != 0) history_.end(request.key, is_harmless ? History::Outcome::refused : outcome);
    if (is_application() && request.step == Step::modify) {
        if (outcome == History::Outcome::written) unread_[static_cast<std::size_t>(request.key)] = true;
        turns_.push_back(request.key);
    }
    if (outcome == History::Outcome::written)
        tally_.add_answer(request.step, microseconds_since(request.due));
    else
        tally_.add_failure(request.step, why);
    if (outcome != History::Outcome::written && kind_ == Work::fills) again_.push_back(request.key);
    connection.is_busy = false;
    --busy_;
    if (connection.link && outcome == History::Outcome::written) idle_.push_back(at);
}

/// Closes a connection, whose request may or may not have been applied. It will reconnect to another server.
void Driver::drop_link(std::size_t at, const std::string& why) {
    Connection& connection = connections_[at];
    connection.link.reset();
    connection.endpoint = (connection.endpoint + 1) % target_.endpoints.size();
    if (connection.is_busy && is_application())
        connection.request.waits_for = why.empty() ? "refused" : why;
    else if (connection.is_busy)
        finish(at, History::Outcome::unknown, why);
    connection.rests_until = Clock::now() + pause_after_refusal;
}

/// Resumes connections whose pause is over, abandons unanswered requests, and reconnects.
void Driver::check_connections(Clock::time_point now) {
    const auto patience = std::chrono::milliseconds(target_.timeout_ms) + grace;
    for (std::size_t i = 0; i < connections_.size(); ++i) {
        Connection& connection = connections_[i];
        const Request& request = connection.request;
        if (connection.is_busy && request.waits_for.empty()) {
            if (now - request.sent > patience) drop_link(i, "no answer");
            continue;
        }
        if (connection.is_busy && now - request.due > retry_for)
            finish(i, History::Outcome::unknown, request.waits_for);
        if (connection.link || now < connection.rests_until) {
            if (now >= connection.rests_until && std::exchange(connection.rests_until, {}) != Clock::time_point())
                idle_.push_back(i);
            continue;
        }
        if (!connection.opening.valid()) {
            // Connect on another thread, because a server that hangs would block this one.
            connection.opening = std::async(std::launch::async, Link::open, target_.endpoints[connection.endpoint],
                                            target_.keys, std::min(target_.timeout_ms, reach_ms));
        } else if (connection.opening.wait_for(0s) == std::future_status::ready) {
            auto link = connection.opening.get();
            if (!link) {
                connection.endpoint = (connection.endpoint + 1) % target_.endpoints.size();
                continue;
            }
            connection.link = std::move(*link);
            connection.page.clear();
            watch(i);
            if (connection.is_busy)
                send(i);
            else
                idle_.push_back(i);
        }
    }
}

}  // namespace ashlar::cli::bench
