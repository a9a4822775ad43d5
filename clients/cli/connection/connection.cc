#include "connection/connection.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>

#include <thrift/TApplicationException.h>
#include <thrift/TConfiguration.h>
#include <thrift/TOutput.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSocket.h>

#include "Ashlar.h"
#include "AshlarAdmin.h"
#include "ashlar_constants.h"
#include "connection/local_node.h"
#include "connection/tls_socket.h"

namespace ashlar::cli {
namespace {

constexpr std::int64_t connect_ms = 5000;
/// With other endpoints to turn to: a node answers a greeting from memory.
constexpr std::int64_t greeting_ms = 2000;
/// The server answers "timed out" at the deadline itself: leave it time to say so.
constexpr std::int64_t grace_ms = 2000;
constexpr int answer_bytes_max = 256 * 1024 * 1024;

int bounded(std::int64_t ms) {
    return static_cast<int>(std::clamp<std::int64_t>(ms, 1, 86'400'000));
}

std::string reason_of(const apache::thrift::TException& problem) {
    using apache::thrift::transport::TTransportException;
    if (const auto* refusal = dynamic_cast<const thrift::StoreError*>(&problem)) return refusal->detail;
    const auto* transport = dynamic_cast<const TTransportException*>(&problem);
    if (transport != nullptr && transport->getType() == TTransportException::TIMED_OUT) return "no answer";
    std::string why = problem.what();
    if (dynamic_cast<const TlsFailure*>(&problem) != nullptr) return why;
    // "Could not resolve host for client socket" and "Connection refused" are the useful part of what().
    if (auto colon = why.rfind(": "); colon != std::string::npos) why = why.substr(colon + 2);
    return why;
}

/// Thrift's resolver refuses 127.0.0.1 on a machine whose other addresses are all of IPv6, unless it is written as one.
std::string as_thrift_resolves(const std::string& host) {
    in_addr four{};
    if (::inet_pton(AF_INET, host.c_str(), &four) != 1) return host;
    addrinfo wish{};
    wish.ai_socktype = SOCK_STREAM;
    wish.ai_flags = AI_ADDRCONFIG;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &wish, &found) != 0) return std::string(mapped_address) + host;
    ::freeaddrinfo(found);
    return host;
}

/// The socket, with TLS on it where the route has keys.
std::shared_ptr<apache::thrift::transport::TTransport> secured(
    const std::shared_ptr<apache::thrift::transport::TSocket>& socket, const Route& route) {
    if (!route.keys) return socket;
    return std::make_shared<TlsSocket>(socket, TlsKeys::newest(route.keys));
}

/// A refusal is an answer, too, unless the node serves others only: it then ends the connection.
template <class Answer, class Call>
bool greet_with(Call call) {
    Answer answer;
    try {
        call(answer);
    } catch (const thrift::StoreError& refusal) {
        if (refusal.error_code == thrift::g_ashlar_constants.ERROR_NOT_AUTHORIZED) throw;
        return true;
    } catch (const apache::thrift::TApplicationException&) {
        return true;
    }
    return answer.epoch != 0;
}

/// A refusal is an answer, too.
template <class Call>
bool knows_call(Call call) {
    try {
        call();
    } catch (const thrift::StoreError&) {
        return true;
    } catch (const apache::thrift::TException&) {
        return false;
    }
    return true;
}

}  // namespace

bool may_be_served_elsewhere(const thrift::StoreError& error) {
    const auto& is = thrift::g_ashlar_constants;
    return error.retry_safe && (error.error_code == is.ERROR_UNAVAILABLE || error.error_code == is.ERROR_CLOSED);
}

bool greet(thrift::AshlarClient& client) {
    return greet_with<thrift::HelloResponse>([&](auto& answer) { client.hello(answer, thrift::HelloRequest()); });
}

bool greet(thrift::AshlarAdminClient& client) {
    return greet_with<thrift::StatusResponse>([&](auto& answer) { client.status(answer, thrift::StatusRequest()); });
}

bool answers_otherwise(const thrift::AshlarClient&, const Wire::Protocol& protocol) {
    return knows_call([&] {
        thrift::StatusResponse answer;
        thrift::AshlarAdminClient(protocol).status(answer, thrift::StatusRequest());
    });
}

bool answers_otherwise(const thrift::AshlarAdminClient&, const Wire::Protocol& protocol) {
    return knows_call([&] {
        thrift::HelloResponse answer;
        thrift::AshlarClient(protocol).hello(answer, thrift::HelloRequest());
    });
}

std::string_view other_port(const thrift::AshlarClient&) {
    return " is the admin port of a node: pass it with --admin or ASHLAR_ADMIN, and pass the node's client port (7311 "
           "by default) with --endpoints or ASHLAR_ENDPOINTS";
}

std::string_view other_port(const thrift::AshlarAdminClient&) {
    return " is the client port of a node: pass it with --endpoints or ASHLAR_ENDPOINTS, and pass the node's admin "
           "port (7312 by default) with --admin or ASHLAR_ADMIN";
}

std::string_view no_port(const thrift::AshlarClient&) {
    return " accepts connections but does not speak the client protocol: it may be a node's peer port. Pass the port "
           "of listen.clients (7311 by default) with --endpoints or ASHLAR_ENDPOINTS";
}

std::string_view no_port(const thrift::AshlarAdminClient&) {
    return " accepts connections but does not speak the admin protocol: it may be a node's peer port. Pass the port of "
           "listen.admin (7312 by default) with --admin or ASHLAR_ADMIN";
}

bool Wire::speaks_otherwise(const Greet& greet) const {
    using namespace apache::thrift;
    auto socket = std::make_shared<transport::TSocket>(as_thrift_resolves(where().host), where().port);
    socket->setConnTimeout(greeting_ms);
    socket->setRecvTimeout(greeting_ms);
    auto framed = std::make_shared<transport::TFramedTransport>(secured(socket, route_));
    try {
        framed->open();
    } catch (const TException&) {
        return false;
    }
    try {
        greet(std::make_shared<protocol::TBinaryProtocol>(framed));
        return false;
    } catch (const TException& problem) {
        return is_lost(problem);
    }
}

Result<Done> Wire::connect(const Greet& greet) {
    if (transport_) return Done{};
    if (route_.keyless) return *route_.keyless;
    bool waiting = false;
    auto done = walk(greet, !takes_waiting_, waiting);
    // Where no ring is anywhere, any of them says so best.
    return done || !waiting ? done : walk(greet, false, waiting);
}

Result<Done> Wire::walk(const Greet& greet, bool in_ring, bool& waiting) {
    using namespace apache::thrift;
    const bool others = route_.endpoints.size() > 1;
    const int reached_in = bounded(std::min(route_.timeout_ms, others ? greeting_ms : connect_ms));
    const int answered_in = bounded(route_.timeout_ms + grace_ms);
    std::string tried;
    for (std::size_t i = 0; i < route_.endpoints.size(); ++i) {
        const Endpoint& target = where();
        auto limits = std::make_shared<TConfiguration>(answer_bytes_max, answer_bytes_max);
        auto socket = std::make_shared<transport::TSocket>(as_thrift_resolves(target.host), target.port, limits);
        socket->setConnTimeout(reached_in);
        socket->setRecvTimeout(others ? reached_in : answered_in);
        socket->setSendTimeout(answered_in);
        auto framed = std::make_shared<transport::TFramedTransport>(secured(socket, route_), limits);
        try {
            framed->open();
            auto protocol = std::make_shared<protocol::TBinaryProtocol>(framed);
            if (others && !greet(protocol) && in_ring) {
                waiting = true;
                turn("has not joined a cluster yet");
                continue;
            }
            socket->setRecvTimeout(answered_in);
            transport_ = framed;
            protocol_ = protocol;
            return Done{};
        } catch (const TException& problem) {
            tried += (tried.empty() ? "" : "; ") + target.text() + " (" + reason_of(problem) + ")";
            turn(reason_of(problem));
        }
    }
    Failure out = failed("cannot reach any node: " + tried +
                         ". Check that ashlard is running, or give other addresses with " + route_.flag);
    out.exit = Exit::unreachable;
    return out;
}

bool Wire::find_keys(const thrift::StoreError& refusal) {
    if (refusal.error_code != thrift::g_ashlar_constants.ERROR_NOT_AUTHORIZED || route_.keys || !route_.is_usual)
        return false;
    route_.keys = keys_of_local_node();
    close();
    return route_.keys != nullptr;
}

void Wire::close() {
    transport_.reset();
    protocol_.reset();
}

void Wire::turn(const apache::thrift::TException& why) {
    turn(reason_of(why));
}

void Wire::turn(const std::string& why) {
    passed_over_[where().text()] = why;
    close();
    at_ = (at_ + 1) % route_.endpoints.size();
}

std::string passed_over_text(const std::map<std::string, std::string>& passed_over) {
    std::string out;
    for (const auto& [endpoint, why] : passed_over) out += (out.empty() ? "" : ", ") + endpoint + " (" + why + ")";
    return out;
}

void silence_thrift() {
    apache::thrift::GlobalOutput.setOutputFunction([](const char*) {});
}

}  // namespace ashlar::cli
