// Writes the node's replies to the connections that wait for them. Loop only. Views are read during the call only.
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
    bool tell_asker(port::Ticket ticket, const Told& told);
    template <class Write>
    void send(port::Ticket ticket, RequestResult result, Write write);
    PendingCalls& calls_;
};

}  // namespace ashlar::host
