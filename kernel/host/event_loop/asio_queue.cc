#include "host/event_loop/asio_queue.h"

#include <boost/asio/detail/epoll_reactor.hpp>
#include <boost/asio/detail/scheduler.hpp>

namespace ashlar::host {
namespace {

using boost::asio::detail::epoll_reactor;
using boost::asio::detail::op_queue_access;
using boost::asio::detail::scheduler;

// Reaches Asio's private members through explicit template instantiation. If Asio renames them, compilation fails.
struct EpollOfAsio {
    using Member = int epoll_reactor::*;
    friend Member member_of(EpollOfAsio);
};
struct HandlersOfAsio {
    using Member = boost::asio::detail::op_queue<scheduler::operation> scheduler::*;
    friend Member member_of(HandlersOfAsio);
};
template <class Name, typename Name::Member member>
struct Reveal {
    friend typename Name::Member member_of(Name) { return member; }
};
template struct Reveal<EpollOfAsio, &epoll_reactor::epoll_fd_>;
template struct Reveal<HandlersOfAsio, &scheduler::op_queue_>;

}  // namespace

AsioQueue::AsioQueue(boost::asio::io_context& io)
    : scheduler_(boost::asio::use_service<scheduler>(io)),
      epoll_(boost::asio::use_service<epoll_reactor>(io).*member_of(EpollOfAsio())) {
    scheduler_.init_task();
}

bool AsioQueue::has_handlers() const {
    // Asio's queue always holds one entry for its own epoll task, so only further entries are handlers.
    auto& queue = scheduler_.*member_of(HandlersOfAsio());
    return op_queue_access::next(op_queue_access::front(queue)) != nullptr;
}

}  // namespace ashlar::host
