#include "host/api/pending_calls.h"

#include "host/api/connection.h"

namespace ashlar::host {

PendingCall& PendingCalls::add(Connection& connection, const ReplyTo& to, port::Ticket& ticket) {
    const base::SlotId id = calls_.take();
    ticket.value = std::uint64_t{id.generation} << 32 | id.index;
    PendingCall& call = *calls_.find(id);
    call.connection = &connection;
    call.slot = connection.open_slot(ticket);
    call.to = to;
    return call;
}

port::Ticket PendingCalls::open(Asker& asker) {
    const base::SlotId id = calls_.take();
    calls_.find(id)->asker = &asker;
    return port::Ticket{std::uint64_t{id.generation} << 32 | id.index};
}

port::Ticket PendingCalls::open(Connection& connection, const ReplyTo& to, const AnswerEncoder& method) {
    port::Ticket ticket;
    add(connection, to, ticket).method = &method;
    return ticket;
}

port::Ticket PendingCalls::open(Connection& connection, const ReplyTo& to, const port::Request& request,
                                Instant arrived) {
    port::Ticket ticket;
    PendingCall& call = add(connection, to, ticket);
    call.is_request = true;
    call.call = request.call;
    call.level = request.consistency.level;
    call.began = arrived;
    return ticket;
}

}  // namespace ashlar::host
