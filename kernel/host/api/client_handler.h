// Handles the calls of the client API: decodes them, checks what it can without the node, and passes them to the node
// as requests.
//
// Loop only. get, put, remove and exists in the binary protocol use the hand-written codec, everything else the
// generated one. hello and ring are answered at once.
#pragma once

#include <functional>

#include "host/api/connection.h"
#include "host/api/event_sink.h"
#include "host/api/frame_handler.h"
#include "host/api/pending_calls.h"
#include "host/thrift/client_codec.h"

namespace ashlar::host {

/// What hello and ring report. Called on the loop; results are valid until the node's next step.
struct ClientInfo {
    std::function<HelloFacts()> hello;
    std::function<const Ring&()> ring;
    std::function<std::vector<std::string>()> addresses;
    std::function<UserFacts(const port::User&)> rights;
    /// The grouped and serial tables that this user may know of.
    std::function<std::vector<const port::Table*>(const port::User&)> tables = [](const port::User&) {
        return std::vector<const port::Table*>();
    };
};

class ClientHandler final : public FrameHandler {
public:
    ClientHandler(PendingCalls& calls, EventSink& sink, ClientInfo looks, DeadlineRules rules)
        : calls_(calls), sink_(sink), info_(std::move(looks)), rules_(rules) {}

    bool take(Connection& from, View payload) override;
    bool refuse_call(Connection& from, View beginning, const Error& why) override;
    void forget(port::Ticket ticket) override;
    /// For later requests.
    void set_rules(DeadlineRules rules) { rules_ = rules; }

private:
    bool take_hot(Connection& from, const MessageHeader& head, port::Call call, const ReplyTo& to);
    bool take_any(Connection& from, View payload, ClientMethod method, const ReplyTo& to);
    bool take_hello(Connection& from, View payload, const ReplyTo& to);
    bool take_ring(Connection& from, View payload, const ReplyTo& to);
    void hand_over(Connection& from, const ReplyTo& to, const RequestOptions& options, Result<void> verdict,
                   port::Request& node_request);

    PendingCalls& calls_;
    EventSink& sink_;
    ClientInfo info_;
    DeadlineRules rules_;
};

}  // namespace ashlar::host
