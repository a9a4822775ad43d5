// Writes the node's replies to the connections that are waiting for them. Views in the arguments are read only during
// the call. Use the class only on the event loop.
#pragma once

#include "host/api/pending_calls.h"

namespace ashlar::host {

class ReplyWriter {
public:
    explicit ReplyWriter(PendingCalls& calls) : calls_(calls) {}

    void reply(port::Ticket ticket, const port::Reply& reply);
    void refuse(port::Ticket ticket, const port::Failure& failure);
    void answer(port::Ticket ticket, const port::AdminAnswer& answer);

private:
    template <class Told>
    bool deliver_to_asker(port::Ticket ticket, const Told& told);
    template <class Write>
    void send(port::Ticket ticket, RequestResult result, Write write);
    PendingCalls& calls_;
};

}  // namespace ashlar::host
