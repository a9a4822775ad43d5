#include "client/channel.h"

#include <algorithm>
#include <set>

#include <thrift/TApplicationException.h>

#include "ashlar/version.h"
#include "client/addresses.h"

namespace ashlar::client {
namespace {

constexpr int losses_max = 8;
/// The shortest time that a node gets for each step of a new connection, however many others remain to be tried.
constexpr std::int64_t connect_min_ms = 100;

/// Runs `work`, and returns how it failed, if it did.
std::optional<Fault> fault_of(const std::function<void()>& work) {
    using apache::thrift::TApplicationException;
    try {
        work();
        return std::nullopt;
    } catch (const Fault& fault) {
        return fault;
    } catch (const thrift::StoreError& refusal) {
        return Fault(refusal);
    } catch (const TApplicationException& problem) {
        const bool is_unknown = problem.getType() == TApplicationException::UNKNOWN_METHOD;
        return Fault(is_unknown ? Fault::Kind::unknown_call : Fault::Kind::failed, problem.what());
    } catch (const apache::thrift::TException&) {
        return Fault(Fault::Kind::garbled, "the response is not in Ashlar's protocol");
    }
}

/// Whether the node refused without applying the request, because it is stopping or reaches too few other nodes.
bool may_be_served_elsewhere(const thrift::StoreError& error) {
    return error.retry_safe && !error.may_have_landed &&
           (error.error_code == api.ERROR_UNAVAILABLE || error.error_code == api.ERROR_CLOSED);
}

}  // namespace

thrift::HelloRequest hello_of(const std::string& program) {
    thrift::HelloRequest out;
    out.__set_client(program + " " ASHLAR_VERSION);
    out.__set_api_version(api.API_VERSION);
    out.__set_omit_newest_value(true);
    return out;
}

void Channel::ask(Repeat repeat, const Attempt& attempt, const GoOn& go_on) {
    std::set<std::string> behind;
    while (true) {
        try {
            return try_nodes(repeat, attempt);
        } catch (const Fault& fault) {
            if (repeat != Repeat::answer && met->is_behind(fault) && behind.insert(fault.node.text()).second)
                move_on();
            else if (!go_on || !go_on(fault))
                throw;
        }
    }
}

void Channel::try_nodes(Repeat repeat, const Attempt& attempt) {
    if (wire_ && wire_->socket.is_inherited()) close();
    // Reconnect if the node has closed the idle connection, because a write sent on it would have an unknown outcome.
    if (wire_ && wire_->sent == wire_->received && wire_->socket.is_closed_by_peer()) close();
    for (std::size_t tried = 1;; ++tried) {
        const bool is_reused = wire_ != nullptr;
        if (!is_reused) connect(true);
        wire_->socket.timeout = timeout;
        // The connection is moved out of the channel during the attempt, so that an unexpected exception closes it.
        auto wire = std::move(wire_);
        auto fault = fault_of([&, received = wire->received] {
            if (attempt(wire) == 0) throw Fault(Fault::Kind::empty, "the response is empty");
            if (wire->received != received) losses_ = 0;
        });
        // After a failure, keep the connection only if no response is outstanding on it. The next call would otherwise
        // mistake that response for its own.
        const bool is_in_step =
            wire->sent == wire->received || (fault && fault->kind == Fault::Kind::refused && repeat == Repeat::answer);
        const bool is_finished = wire->has_failed_hello && wire->sent == wire->received;
        if ((!fault || is_in_step) && !is_finished) wire_ = std::move(wire);
        if (!fault) return;
        // A new connection presents the certificate that is in the files now, which may have been renewed.
        if (is_reused && repeat != Repeat::answer && fault->refusal.reason == api.REASON_REVOKED) {
            close();
            return try_nodes(repeat, attempt);
        }
        fault->node = where();
        const bool is_broken = fault->kind > Fault::Kind::unreachable;
        fault->fails_over = is_broken && node_count() > 1 && ++losses_ < losses_max;
        const bool may_repeat = is_broken ? repeat == Repeat::elsewhere || repeat == Repeat::if_unanswered
                                          : (repeat == Repeat::elsewhere || repeat == Repeat::never) &&
                                                may_be_served_elsewhere(fault->refusal);
        const bool moves_on = may_repeat && tried < node_count() && Clock::now() < timeout.deadline;
        if (is_broken || moves_on) pass_over(fault->what());
        if (!moves_on) throw *fault;
    }
}

void Channel::connect(bool needs_cluster) {
    std::string tried;
    bool has_waiting = false;
    std::set<std::size_t> resolved;
    const auto began = Clock::now();
    // Once silent nodes have used up one connect timeout, the untried nodes and the request share the remaining time,
    // so that the last node is still reached before the deadline.
    const auto connect_ms = [&](std::size_t untried) {
        const auto now = Clock::now();
        if (untried < 2 || now - began < std::chrono::milliseconds(timeout.connect_ms)) return timeout.connect_ms;
        const std::int64_t left_ms = (timeout.deadline - now) / std::chrono::milliseconds(1);
        const std::int64_t share_ms = left_ms / static_cast<std::int64_t>(untried + 2);
        return std::min(timeout.connect_ms, std::max(share_ms, connect_min_ms));
    };
    for (std::size_t i = 0; i < node_count() && (i == 0 || Clock::now() < timeout.deadline); ++i) {
        bool is_usable = true;
        const auto fault = fault_of([&] {
            if (resolved.insert(at_.endpoint).second) resolve_host();
            is_usable = open_wire(connect_ms(node_count() - i)) || !needs_cluster;
        });
        if (!fault && is_usable) return;
        if (fault && fault->kind == Fault::Kind::refused && !fault->is_transient()) {
            close();
            throw *fault;
        }
        const std::string why = fault ? fault->what() : "has not joined a cluster yet";
        has_waiting = has_waiting || !fault;
        tried += (tried.empty() ? "" : "; ") + where().text() + " (" + why + ")";
        pass_over(why);
    }
    if (has_waiting) return connect(false);
    throw Fault(Fault::Kind::unreachable, "cannot reach any node: " + tried);
}

bool Channel::open_wire(std::int64_t connect_ms) {
    const bool has_others = node_count() > 1, greets = greet && (has_others || greets_only_node);
    Socket::Timeout limit = timeout;
    if (has_others) limit.connect_ms = std::min(connect_ms, hasty_connect_ms);
    wire_ = std::make_shared<Wire>(where(), keys, greets ? limit.for_connecting() : limit);
    if (!greets && hello) wire_->pipeline_hello(*hello);
    return !greets || greet(wire_);
}

void Channel::resolve_host() {
    const Endpoint& named = endpoints[at_.endpoint];
    std::vector<Endpoint>& nodes = nodes_[at_.endpoint];
    const std::vector<Endpoint> known = std::exchange(nodes, {});
    nodes = named.shares_host ? std::vector{named} : nodes_at(named, resolve(named.host));
    // Keep the nodes in the order that we already know. Name servers rotate their answers, and if the order changed
    // with every lookup, failover might never reach some node.
    std::ranges::stable_sort(nodes, {}, [&](const Endpoint& one) { return std::ranges::find(known, one); });
    if (std::ranges::count(nodes, at_.address, &Endpoint::own_address) == 0) at_.address = nodes.front().own_address();
}

std::size_t Channel::node_count() const {
    std::size_t out = endpoints.size();
    for (const auto& resolved : nodes_) out += std::max<std::size_t>(resolved.second.size(), 1) - 1;
    return out;
}

const Endpoint& Channel::where() const {
    if (const auto nodes = nodes_.find(at_.endpoint); nodes != nodes_.end()) {
        const auto node = std::ranges::find(nodes->second, at_.address, &Endpoint::own_address);
        if (node != nodes->second.end()) return *node;
    }
    return endpoints[at_.endpoint];
}

void Channel::pass_over(const std::string& why) {
    passed_over_[where().text()] = why;
    close();
    move_on();
}

void Channel::move_on() {
    const std::vector<Endpoint>& nodes = nodes_[at_.endpoint];
    auto node = std::ranges::find(nodes, at_.address, &Endpoint::own_address);
    if (node != nodes.end() && ++node != nodes.end()) return turn_to({at_.endpoint, node->own_address()});
    const std::size_t next = (at_.endpoint + 1) % endpoints.size();
    turn_to({next, nodes_[next].empty() ? "" : nodes_[next].front().own_address()});
}

void Channel::turn_to(const Place& place) {
    if (place == at_ || place == Place{at_.endpoint}) return;
    close();
    at_ = place;
}

}  // namespace ashlar::client
