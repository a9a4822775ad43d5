// The command's connection to the client ports or the admin ports. The library's Channel connects and fails over; this
// adds the command's timeouts, and turns faults into exit codes and advice about options.
#pragma once

#include "connection/error_text.h"
#include "connection/library.h"

namespace ashlar::thrift {
class AshlarAdminClient;
}

namespace ashlar::cli {

/// The timeout of a request unless --timeout is given.
inline constexpr std::int64_t usual_time_ms = 5000;

/// The endpoints to connect to, with the timeout and the certificates.
struct Route {
    std::vector<Endpoint> endpoints;
    std::string flag;  ///< The option to mention in error messages, such as "--endpoints" or "--admin".
    std::int64_t timeout_ms = usual_time_ms;   ///< The timeout that is sent with each request.
    bool is_usual = false;                     ///< The endpoints are the defaults, because the user named none.
    std::shared_ptr<const TlsKeys> keys = {};  ///< Null for plaintext connections.
    /// Set if the certificates could not be loaded. The error is reported only on connecting, because the command may
    /// be about to create the certificates.
    std::optional<Failure> keyless = {};
};

using GoOn = client::Channel::GoOn;

/// Returns the request for a call that needs no arguments. Every `hello` names the command and its API version.
template <class Request>
Request default_request() {
    if constexpr (std::is_same_v<Request, thrift::HelloRequest>)
        return client::hello_of("ashlar");
    else
        return {};
}

/// A backoff that also ends when the command is interrupted.
Backoff interruptible_backoff();
/// Returns a retry policy that retries the faults which `is_worth_it` accepts, with interruptible_backoff().
GoOn retrying(GoOn is_worth_it = &Fault::is_transient);

/// The part of a Connection that does not depend on the generated client.
class ConnectionBase {
public:
    ConnectionBase(Route route, bool is_admin);

    /// Also accepts a node that has not joined a cluster, which is otherwise skipped.
    void take_waiting();
    /// From now on, fails instead of connecting to a node of any other cluster than this one.
    void stay_in_cluster(std::string cluster_id);
    /// From now on, learns a node's API version before it sends it a call, even if there is only one node.
    void greet_every_node();
    /// Makes the next call go to another node, if there is one.
    void move_on() { channel_.move_on(); }
    /// Exposes the channel, so that a watch or a change feed can copy its settings to a connection of its own.
    const client::Channel& channel() const { return channel_; }
    const Endpoint& where() const { return channel_.where(); }
    const std::map<std::string, std::string>& passed_over() const { return channel_.passed_over(); }
    /// The number of connections used so far. An increase reveals a node restart even if no call has failed.
    std::int64_t connections() const { return connections_; }
    /// Turns a fault into a message with advice. This may connect to the node again, to find out whether the user has
    /// named the wrong port.
    Failure explain(const Fault& fault) const;

protected:
    Result<Done> run(Repeat repeat, const client::Channel::Attempt& attempt, const GoOn& go_on);

private:
    std::optional<Fault::Kind> probe(const Endpoint& node, bool as_admin) const;

    Route route_;
    bool is_admin_;
    client::Channel channel_;
    std::weak_ptr<client::Wire> last_wire_;
    std::int64_t connections_ = 0;
};

template <class Client>
class Connection : public ConnectionBase {
public:
    explicit Connection(Route route)
        : ConnectionBase(std::move(route), std::is_same_v<Client, thrift::AshlarAdminClient>) {}

    /// Runs call(client) and returns its response. `repeat` and `go_on` control failover and retries (Channel::ask).
    template <class Call, class Answer = std::invoke_result_t<Call, Client&>>
    Result<Answer> ask(Repeat repeat, Call call, const GoOn& go_on = {}) {
        Answer answer;
        const auto attempt = [&](const std::shared_ptr<client::Wire>& wire) {
            Client client(wire);
            answer = call(client);
            return answer.status;
        };
        if (auto done = run(repeat, attempt, go_on); !done) return done.failure();
        return answer;
    }

    /// Calls one Thrift method with `request`. `repeat` and `go_on` control failover and retries.
    template <class Answer, class Request>
    Result<Answer> ask(Repeat repeat, void (Client::*method)(Answer&, const Request&),
                       const Request& request = default_request<Request>(), const GoOn& go_on = {}) {
        const auto call = [&](Client& client) {
            Answer out;
            (client.*method)(out, request);
            return out;
        };
        return ask(repeat, call, go_on);
    }
};

/// Formats the result of passed_over() as "HOST:PORT (why), ...".
std::string passed_over_text(const std::map<std::string, std::string>& passed_over);

}  // namespace ashlar::cli
