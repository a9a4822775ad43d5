// A connection to the first endpoint that answers: framed binary Thrift, one call at a time or pipelined.
//
// Connects at the first call. An endpoint that cannot be reached is passed over for the next, and so is one that takes
// the connection and says nothing: where there are others, each is greeted before anything is asked of it, so that no
// write goes to a process that hangs or to a node that has no ring yet. What a node refused for a reason of its own the
// next one is asked for. A call that broke half-way is sent again
// elsewhere only where that is safe, since a write may have taken effect.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TTransport.h>

#include "common/result.h"
#include "connection/endpoint.h"
#include "connection/error_text.h"
#include "connection/tls_keys.h"

namespace ashlar::thrift {
class AshlarClient;
class AshlarAdminClient;
}  // namespace ashlar::thrift

namespace ashlar::cli {

enum class Repeat : std::uint8_t {
    never,      ///< another node is asked only if this one refused, and so did nothing
    elsewhere,  ///< and also if the connection broke
    answer      ///< the call only reads the answer to what was sent before: no other node has one
};

/// What a request may take unless --timeout says otherwise.
inline constexpr std::int64_t usual_time_ms = 5000;

/// Which endpoints, and how long to wait for each.
struct Route {
    std::vector<Endpoint> endpoints;
    std::string flag;                          ///< what to name in advice: "--endpoints" or "--admin"
    std::int64_t timeout_ms = usual_time_ms;   ///< the deadline that a request is sent with
    bool is_usual = false;                     ///< nobody has named the endpoints
    std::shared_ptr<const TlsKeys> keys = {};  ///< none: plain connections
    /// Why the keys that were named cannot be used. Commands that ask no node do not need them: they may be about to
    /// make them.
    std::optional<Failure> keyless = {};
};

/// The endpoint walk and the socket, without the calls.
class Wire {
public:
    using Protocol = std::shared_ptr<apache::thrift::protocol::TProtocol>;
    /// Asks what every node answers at once; throws when it does not. False: it is in no ring yet.
    using Greet = std::function<bool(const Protocol&)>;

    explicit Wire(Route route) : route_(std::move(route)) {}

    /// Connected after success. Starts at the endpoint that worked last.
    Result<Done> connect(const Greet& greet);
    /// A node without a ring, which refuses every request, is passed over where others have one; not any more.
    void take_waiting() { takes_waiting_ = true; }
    void close();
    bool connected() const { return transport_ != nullptr; }
    Protocol protocol() const { return protocol_; }
    const Endpoint& where() const { return route_.endpoints[at_]; }
    std::size_t endpoints() const { return route_.endpoints.size(); }
    /// Whether the endpoint takes a connection and ends it, or says something else, where a node would greet: it is up,
    /// and this port is for others.
    bool speaks_otherwise(const Greet& greet) const;
    /// The node serves only holders of a certificate, and did nothing. True: this machine's node has one that we may
    /// read, so ask again.
    bool find_keys(const thrift::StoreError& refusal);
    /// Closes; the next connect begins with the next endpoint.
    void turn(const apache::thrift::TException& why);
    /// Endpoints that were turned away from, each with the reason.
    const std::map<std::string, std::string>& passed_over() const { return passed_over_; }

private:
    Result<Done> walk(const Greet& greet, bool in_ring, bool& waiting);
    void turn(const std::string& why);

    Route route_;
    std::size_t at_ = 0;
    bool takes_waiting_ = false;
    std::shared_ptr<apache::thrift::transport::TTransport> transport_;
    Protocol protocol_;
    std::map<std::string, std::string> passed_over_;
};

/// Whether the node refused for a reason of its own, and did nothing: it stops, was away, or reaches too few others.
bool may_be_served_elsewhere(const thrift::StoreError& error);

bool greet(thrift::AshlarClient& client);
bool greet(thrift::AshlarAdminClient& client);

/// Whether the node at the other end serves the other API: an admin port where clients are served, or the reverse.
bool answers_otherwise(const thrift::AshlarClient& client, const Wire::Protocol& protocol);
bool answers_otherwise(const thrift::AshlarAdminClient& client, const Wire::Protocol& protocol);
/// What to say then, behind the endpoint.
std::string_view other_port(const thrift::AshlarClient& client);
std::string_view other_port(const thrift::AshlarAdminClient& client);
/// The same of a port that serves neither.
std::string_view no_port(const thrift::AshlarClient& client);
std::string_view no_port(const thrift::AshlarAdminClient& client);

template <class Client>
class Connection {
public:
    explicit Connection(Route route) : wire_(std::move(route)) {}

    /// Runs call(client) and gives its answer; every exception ends here.
    template <class Call>
    auto ask(Repeat repeat, Call call) -> Result<decltype(call(std::declval<Client&>()))> {
        for (std::size_t others = wire_.endpoints() - 1;; --others) {
            if (auto ready = connect(); !ready) return ready.failure();
            Endpoint asked = wire_.where();
            try {
                auto answer = call(*client_);
                if (answer.status != 0) return answer;
                close();
                return failed(asked.text() +
                              " returned an empty response: a proxy in between may be dropping its error replies");
            } catch (const thrift::StoreError& error) {
                if (wire_.find_keys(error)) {
                    client_.reset();
                    ++others;  // the same one again
                    continue;
                }
                if (others == 0 || repeat == Repeat::answer || !may_be_served_elsewhere(error)) return refused(error);
                client_.reset();
                wire_.turn(error);
            } catch (const apache::thrift::TException& problem) {
                Failure out = broken(problem, asked);
                if (out.unknown_call && answers_otherwise(*client_, wire_.protocol()))
                    out.sentence = asked.text() + std::string(other_port(*client_));
                if (is_lost(problem) && wire_.speaks_otherwise(greeting))
                    out.sentence = asked.text() + std::string(no_port(*client_));
                client_.reset();
                if (out.exit != Exit::unreachable) {
                    wire_.close();
                    return out;
                }
                wire_.turn(problem);
                if (others == 0 || repeat != Repeat::elsewhere) return out;
            }
        }
    }

    /// Calls one method of the API, such as `&AshlarClient::get`.
    template <class Answer, class Request>
    Result<Answer> ask(Repeat repeat, void (Client::*method)(Answer&, const Request&), const Request& request = {}) {
        return ask(repeat, [&](Client& client) {
            Answer out;
            (client.*method)(out, request);
            return out;
        });
    }

    Result<Done> connect() {
        if (client_ && wire_.connected()) return Done{};
        if (auto ready = wire_.connect(greeting); !ready) return ready.failure();
        client_ = std::make_unique<Client>(wire_.protocol());
        return Done{};
    }
    void close() {
        client_.reset();
        wire_.close();
    }
    void take_waiting() { wire_.take_waiting(); }
    const Endpoint& where() const { return wire_.where(); }
    const std::map<std::string, std::string>& passed_over() const { return wire_.passed_over(); }

private:
    static bool greeting(const Wire::Protocol& protocol) {
        Client client(protocol);
        return greet(client);
    }

    Wire wire_;
    std::unique_ptr<Client> client_;
};

/// "HOST:PORT (why), ..." of passed_over().
std::string passed_over_text(const std::map<std::string, std::string>& passed_over);

/// Thrift's library prints its own diagnostics; ours are better and once is enough.
void silence_thrift();

}  // namespace ashlar::cli
