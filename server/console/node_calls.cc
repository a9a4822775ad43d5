#include "server/console/node_calls.h"

#include <utility>

namespace ashlar::server {

void NodeCalls::ask(port::AdminRequest request, Then then) {
    request.ticket = calls_.open(*this);
    waiting_.emplace(request.ticket, std::move(then));
    node_.step(&request);
}

port::Ticket NodeCalls::ask(port::Request request, Then then) {
    request.ticket = calls_.open(*this);
    waiting_.emplace(request.ticket, std::move(then));
    node_.step(&request);
    return request.ticket;
}

void NodeCalls::pass(port::Ticket ticket, const Told& told) {
    const auto found = waiting_.find(ticket);
    if (found == waiting_.end()) return;
    const Then then = std::move(found->second);
    waiting_.erase(found);  // Erase it first, because `then` may make another call.
    then(told);
}

}  // namespace ashlar::server
