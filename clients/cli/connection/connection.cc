#include "connection/connection.h"

#include "Ashlar.h"
#include "AshlarAdmin.h"
#include "common/signals.h"
#include "connection/local_node.h"

namespace ashlar::cli {
namespace {

constexpr std::int64_t connect_ms = 5000;
/// The connect timeout if there are other endpoints to try. It can be short, because a node answers the first call on a
/// connection from memory.
constexpr std::int64_t greeting_ms = 2000;
/// Extra time to wait after the deadline, so that the node's own timeout error can arrive.
constexpr std::int64_t grace_ms = 2000;

/// Asks the node whether it has joined a cluster, with `status` on an admin port and `hello` on a client port.
bool has_joined(const std::shared_ptr<client::Wire>& wire, bool is_admin, client::MetNodes& met) {
    thrift::StatusResponse status;
    thrift::HelloResponse hello;
    is_admin ? thrift::AshlarAdminClient(wire).status(status, {})
             : thrift::AshlarClient(wire).hello(hello, default_request<thrift::HelloRequest>());
    if (!is_admin) met.note(hello);
    return status.epoch != 0 || hello.epoch != 0;
}

/// Makes the first call on a connection. If `hello` fails, the node counts as unreachable. On an admin port, an error
/// also shows that the node is alive, unless it has rejected the connection.
bool greet(const std::shared_ptr<client::Wire>& wire, bool is_admin, client::MetNodes& met) {
    try {
        return has_joined(wire, is_admin, met);
    } catch (const thrift::StoreError& refusal) {
        const std::int32_t code = refusal.error_code;
        if (!is_admin || code == client::api.ERROR_NOT_AUTHORIZED || code == client::api.ERROR_OVERLOADED)
            throw Fault(Fault::Kind::unreachable, refusal.detail);
    } catch (const apache::thrift::TApplicationException&) {
        if (!is_admin)
            throw Fault(Fault::Kind::unreachable, "is not a client port; pass an admin port with --admin instead");
    }
    return true;
}

const char* other_port(bool is_admin) {
    return is_admin ? " is the client port of a node: pass it with --endpoints or ASHLAR_ENDPOINTS, and pass the "
                      "node's admin port (7312 by default) with --admin or ASHLAR_ADMIN"
                    : " is the admin port of a node: pass it with --admin or ASHLAR_ADMIN, and pass the node's client "
                      "port (7311 by default) with --endpoints or ASHLAR_ENDPOINTS";
}

const char* no_port(bool is_admin) {
    return is_admin
               ? " accepts connections but does not speak the admin protocol: it may be a node's peer port. Pass "
                 "the port of listen.admin (7312 by default) with --admin or ASHLAR_ADMIN"
               : " accepts connections but does not speak the client protocol: it may be a node's peer port. Pass "
                 "the port of listen.clients (7311 by default) with --endpoints or ASHLAR_ENDPOINTS. If it is that "
                 "port, the node has probably reached limits.connections";
}

}  // namespace

Backoff interruptible_backoff() {
    return {.is_cancelled = [] { return interrupted() != 0; }};
}

GoOn retrying(GoOn is_worth_it) {
    return [is_worth_it, backoff = interruptible_backoff()](const Fault& fault) mutable {
        return is_worth_it(fault) && backoff.wait(fault.refusal.retry_after_ms);
    };
}

ConnectionBase::ConnectionBase(Route route, bool is_admin) : route_(std::move(route)), is_admin_(is_admin) {
    channel_.endpoints = route_.endpoints;
    channel_.keys = route_.keys;
    channel_.timeout = {
        .silence_ms = route_.timeout_ms + grace_ms,
        .connect_ms = std::min(route_.timeout_ms, route_.endpoints.size() > 1 ? greeting_ms : connect_ms)};
    // The short timeout also applies if a single host name turns out to resolve to several nodes.
    channel_.hasty_connect_ms = greeting_ms;
    channel_.greet = [is_admin, met = channel_.met](const auto& wire) { return greet(wire, is_admin, *met); };
    channel_.greets_only_node = false;
    if (!is_admin) channel_.hello = default_request<thrift::HelloRequest>();
}

void ConnectionBase::take_waiting() {
    channel_.greet = [is_admin = is_admin_, met = channel_.met](const auto& wire) {
        return greet(wire, is_admin, *met) || true;
    };
}

void ConnectionBase::greet_every_node() {
    if (!std::exchange(channel_.greets_only_node, true)) channel_.close();
}

void ConnectionBase::stay_in_cluster(std::string cluster_id) {
    channel_.greets_only_node = true;
    channel_.greet = [cluster_id, met = channel_.met](const std::shared_ptr<client::Wire>& wire) {
        thrift::HelloResponse hello;
        thrift::AshlarClient(wire).hello(hello, default_request<thrift::HelloRequest>());
        if (hello.epoch == 0) throw Fault(Fault::Kind::unreachable, "has not joined a cluster yet");
        if (hello.cluster_id == cluster_id) {
            met->note(hello);
            return true;
        }
        thrift::StoreError stranger;
        stranger.error_code = client::api.ERROR_CONFLICT;
        stranger.detail = "node " + hello.node + " belongs to cluster " + hello.cluster_id +
                          ", but the command began in cluster " + cluster_id + ": check the addresses";
        throw stranger;
    };
}

Result<Done> ConnectionBase::run(Repeat repeat, const client::Channel::Attempt& attempt, const GoOn& go_on) {
    if (route_.keyless) return *route_.keyless;
    const auto or_with_local_keys = [&](const Fault& fault) {
        if (fault.refusal.error_code != client::api.ERROR_NOT_AUTHORIZED || channel_.keys || !route_.is_usual)
            return go_on && go_on(fault);
        // The local node demands a client certificate. Retry with the node's own, if this user can read it.
        channel_.close();
        channel_.keys = keys_of_local_node();
        return channel_.keys != nullptr;
    };
    const auto counted_attempt = [&](const std::shared_ptr<client::Wire>& wire) {
        if (std::exchange(last_wire_, wire).lock() != wire) ++connections_;
        return attempt(wire);
    };
    try {
        channel_.ask(repeat, counted_attempt, or_with_local_keys);
        return Done{};
    } catch (const Fault& fault) {
        return explain(fault);
    }
}

std::optional<Fault::Kind> ConnectionBase::probe(const Endpoint& node, bool as_admin) const {
    client::Channel channel;
    channel.endpoints = {node};
    channel.keys = channel_.keys;
    channel.timeout = {greeting_ms};
    try {
        channel.ask(Repeat::never, [&](const auto& wire) { return has_joined(wire, as_admin, *channel.met) || true; });
        return std::nullopt;
    } catch (const Fault& fault) {
        return fault.kind;
    }
}

Failure ConnectionBase::explain(const Fault& fault) const {
    using Kind = Fault::Kind;
    Failure out = failure_of(fault);
    if (fault.kind == Kind::unreachable)
        out.sentence += ". Check that ashlard is running, or give other addresses with " + route_.flag;
    if (fault.kind == Kind::unknown_call && probe(fault.node, !is_admin_).value_or(Kind::refused) == Kind::refused)
        out.sentence = fault.node.text() + other_port(is_admin_);
    // A node that is being killed can accept one more connection, which is then lost as its port closes.
    const auto drops_connection = [&] { return probe(fault.node, is_admin_) == Kind::lost; };
    if (fault.kind == Kind::lost && drops_connection() && drops_connection())
        out.sentence = fault.node.text() + no_port(is_admin_);
    return out;
}

std::string passed_over_text(const std::map<std::string, std::string>& passed_over) {
    std::string out;
    for (const auto& [endpoint, why] : passed_over) out += (out.empty() ? "" : ", ") + endpoint + " (" + why + ")";
    return out;
}

}  // namespace ashlar::cli
