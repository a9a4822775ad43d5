// Handles the calls of the client API. It decodes each call, validates what it can without the node's state, and passes
// the call to the node as a request.
//
// get, put, remove and exists in Thrift's binary protocol use the hand-written codec, and everything else uses the
// generated one. hello and ring are answered at once. Use the class only on the event loop.
#pragma once

#include <functional>

#include "host/api/connection.h"
#include "host/api/event_sink.h"
#include "host/api/frame_handler.h"
#include "host/api/pending_calls.h"
#include "host/thrift/client_codec.h"

namespace ashlar::host {

/// Supplies the answers to the API calls `hello` and `ring`. The functions are called on the event loop, and their
/// results are valid until the node handles its next event.
struct ClientInfo {
    std::function<HelloFacts()> hello;
    std::function<const Ring&()> ring;
    std::function<std::vector<std::string>()> addresses;
    std::function<UserFacts(const port::User&)> rights;
    /// Returns the tables that have key groups or are serial, as far as the user may see them.
    std::function<std::vector<RoutedTable>(const port::User&)> tables = [](const port::User&) {
        return std::vector<RoutedTable>();
    };
};

class ClientHandler final : public FrameHandler {
public:
    ClientHandler(PendingCalls& calls, EventSink& sink, ClientInfo looks, DeadlineRules rules)
        : calls_(calls), sink_(sink), info_(std::move(looks)), rules_(rules) {}

    bool take(Connection& from, View payload) override;
    bool refuse_call(Connection& from, View beginning, const port::Rejection& why) override;
    void forget(port::Ticket ticket) override;
    /// Sets the default and maximum timeouts for future requests.
    void set_rules(DeadlineRules rules) { rules_ = rules; }

private:
    bool handle_hot(Connection& from, const MessageHeader& head, ClientMethod method, const ReplyTo& to);
    bool handle_generated(Connection& from, View payload, ClientMethod method, const ReplyTo& to);
    bool handle_hello(Connection& from, View payload, const ReplyTo& to);
    bool handle_ring(Connection& from, View payload, const ReplyTo& to);
    void hand_over(Connection& from, ReplyTo to, const RequestOptions& options, Result<void> verdict,
                   port::Request& node_request);

    PendingCalls& calls_;
    EventSink& sink_;
    ClientInfo info_;
    DeadlineRules rules_;
};

}  // namespace ashlar::host
