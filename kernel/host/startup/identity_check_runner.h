// Sends and receives the messages of the identity check (node/identity_check.h), which runs before the node exists.
//
// This is the message handler of both transports. During a check it handles messages itself, and afterwards it passes
// them to the node. It is used on the main thread, before the final run of the event loop.
#pragma once

#include "host/event_loop/timer.h"
#include "host/peers/background_transport.h"
#include "host/peers/message_handler.h"
#include "node/identity_check.h"

namespace ashlar::host {

class IdentityCheckRunner final : public MessageHandler {
public:
    IdentityCheckRunner(Reactor& reactor, MessageHandler& node) : reactor_(reactor), node_(node), timer_(reactor) {}

    /// Runs the event loop until the identity check is over. That takes seconds only if no other node answers.
    void ask(node::IdentityCheck& inquiry, BackgroundTransport& channel);

    void heard(const wire::Sender& from, View proven_name, port::Channel channel,
               const wire::Message& message) override;
    void lost(NodeId peer) override;

private:
    void send_letters(const std::vector<node::IdentityCheck::Letter>& letters);
    void look();

    Reactor& reactor_;
    MessageHandler& node_;
    Timer timer_;
    node::IdentityCheck* inquiry_ = nullptr;
    BackgroundTransport* transport_ = nullptr;
};

}  // namespace ashlar::host
