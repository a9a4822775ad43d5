// Sends the console's calls to the node, and passes each answer to its callback. Use the class only on the event loop.
#pragma once

#include <functional>
#include <map>
#include <variant>

#include "host/api/event_sink.h"
#include "host/api/pending_calls.h"

namespace ashlar::server {

class NodeCalls final : public host::Asker {
public:
    /// The node's answer. The pointers are valid only during the callback.
    using Told = std::variant<const port::Failure*, const port::Reply*, const port::AdminAnswer*>;
    using Then = std::function<void(const Told&)>;

    NodeCalls(host::PendingCalls& calls, host::EventSink& node) : calls_(calls), node_(node) {}

    /// Sends a call to the node and passes the answer to `then`, possibly before ask() returns.
    void ask(port::AdminRequest request, Then then);
    port::Ticket ask(port::Request request, Then then);
    std::size_t under_way() const { return waiting_.size(); }

    void told(port::Ticket ticket, const port::Reply& reply) override { pass(ticket, &reply); }
    void told(port::Ticket ticket, const port::Failure& failure) override { pass(ticket, &failure); }
    void told(port::Ticket ticket, const port::AdminAnswer& answer) override { pass(ticket, &answer); }
    /// Returns the answer if it has the type `Answer`, and otherwise nullptr.
    template <class Answer>
    static const Answer* answer_in(const Told& told) {
        const auto* answer = std::get_if<const port::AdminAnswer*>(&told);
        return answer == nullptr ? nullptr : (*answer)->template as<Answer>();
    }

private:
    void pass(port::Ticket ticket, const Told& told);

    host::PendingCalls& calls_;
    host::EventSink& node_;
    std::map<port::Ticket, Then> waiting_;
};

}  // namespace ashlar::server
