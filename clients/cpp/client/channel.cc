#include "client/channel.h"

#include <thrift/TApplicationException.h>

namespace ashlar::client {
namespace {

constexpr int losses_max = 8;

/// Runs `work`, and returns how it failed, if it did.
std::optional<Fault> fault_of(const std::function<void()>& work) {
    using apache::thrift::TApplicationException;
    try {
        work();
        return std::nullopt;
    } catch (const Fault& fault) {
        return fault;
    } catch (const thrift::StoreError& refusal) {
        return Fault(refusal);
    } catch (const TApplicationException& problem) {
        const bool is_unknown = problem.getType() == TApplicationException::UNKNOWN_METHOD;
        return Fault(is_unknown ? Fault::Kind::unknown_call : Fault::Kind::failed, problem.what());
    } catch (const apache::thrift::TException&) {
        return Fault(Fault::Kind::garbled, "the response is not in Ashlar's protocol");
    }
}

/// Whether the node did nothing, for a reason of its own: it is stopping, or it reaches too few others.
bool may_be_served_elsewhere(const thrift::StoreError& error) {
    return error.retry_safe && !error.may_have_landed &&
           (error.error_code == api.ERROR_UNAVAILABLE || error.error_code == api.ERROR_CLOSED);
}

}  // namespace

void Channel::ask(Repeat repeat, const Attempt& attempt, const GoOn& go_on) {
    while (true) {
        try {
            return try_nodes(repeat, attempt);
        } catch (const Fault& fault) {
            if (!go_on || !go_on(fault)) throw;
        }
    }
}

void Channel::try_nodes(Repeat repeat, const Attempt& attempt) {
    // A node closes idle connections. A write that was sent on one would have an unknown outcome.
    if (wire_ && wire_->sent == wire_->received && wire_->socket.is_closed_by_peer()) close();
    for (std::size_t others = endpoints.size() - 1;; --others) {
        if (!wire_) connect(true);
        wire_->socket.timeout = timeout;
        // The channel lets go of the connection meanwhile, so that an unexpected exception closes it.
        auto wire = std::move(wire_);
        auto fault = fault_of([&, received = wire->received] {
            if (attempt(wire) == 0) throw Fault(Fault::Kind::empty, "the response is empty");
            if (wire->received != received) losses_ = 0;
        });
        // After a failure, a response that is still due would be taken for that of the next call.
        const bool is_in_step =
            wire->sent == wire->received || (fault && fault->kind == Fault::Kind::refused && repeat == Repeat::answer);
        if (!fault || is_in_step) wire_ = std::move(wire);
        if (!fault) return;
        fault->node = where();
        const bool is_broken = fault->kind > Fault::Kind::unreachable;
        fault->fails_over = is_broken && endpoints.size() > 1 && ++losses_ < losses_max;
        const bool moves_on = others > 0 && Clock::now() < timeout.deadline &&
                              (is_broken ? repeat == Repeat::elsewhere
                                         : repeat != Repeat::answer && may_be_served_elsewhere(fault->refusal));
        if (is_broken || moves_on) pass_over(fault->what());
        if (!moves_on) throw *fault;
    }
}

void Channel::connect(bool needs_cluster) {
    std::string tried;
    bool has_waiting = false;
    for (std::size_t i = 0; i < endpoints.size() && (i == 0 || Clock::now() < timeout.deadline); ++i) {
        bool is_usable = true;
        const auto fault = fault_of([&] {
            wire_ = std::make_shared<Wire>(where(), keys, greet ? timeout.for_connecting() : timeout);
            if (greet) is_usable = greet(wire_) || !needs_cluster;
        });
        if (!fault && is_usable) return;
        if (fault && fault->kind == Fault::Kind::refused && !fault->is_transient()) {
            close();
            throw *fault;
        }
        const std::string why = fault ? fault->what() : "has not joined a cluster yet";
        has_waiting = has_waiting || !fault;
        tried += (tried.empty() ? "" : "; ") + where().text() + " (" + why + ")";
        pass_over(why);
    }
    if (has_waiting) return connect(false);
    throw Fault(Fault::Kind::unreachable, "cannot reach any node: " + tried);
}

void Channel::pass_over(const std::string& why) {
    passed_over_[where().text()] = why;
    close();
    turn_to(at_ + 1);
}

void Channel::turn_to(std::size_t index) {
    if (index % endpoints.size() != at_) close();
    at_ = index % endpoints.size();
}

}  // namespace ashlar::client
