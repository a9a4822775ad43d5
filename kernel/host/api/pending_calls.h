// The API calls that are waiting for the node's answer. Each has a ticket, a number that the answer refers to.
//
// All ports share one table. A call is removed when it is answered or when its connection closes, and an answer that
// arrives after that is dropped. Use the class only on the event loop.
#pragma once

#include <functional>

#include "base/slab.h"
#include "host/api/request_metrics.h"
#include "host/thrift/reply_to.h"
#include "port/admin_calls.h"
#include "port/request.h"

namespace ashlar::host {

class Connection;

/// Encodes the node's answer to an admin call, so that the kernel need not know the methods of the admin API.
class AnswerEncoder {
public:
    /// Appends the encoded answer to `out` as a complete frame.
    virtual void tell(const ReplyTo& to, const port::AdminAnswer& answer, Bytes& out) const = 0;

protected:
    ~AnswerEncoder() = default;
};

/// Receives the answers for an in-process caller, such as the console. Exactly one method is called for each call, and
/// the views in its arguments are valid only until it returns.
class Asker {
public:
    virtual void told(port::Ticket ticket, const port::Reply& reply) = 0;
    virtual void told(port::Ticket ticket, const port::Failure& failure) = 0;
    virtual void told(port::Ticket ticket, const port::AdminAnswer& answer) = 0;

protected:
    ~Asker() = default;
};

struct PendingCall {
    Connection* connection = nullptr;
    Asker* asker = nullptr;  ///< Set instead of `connection` for an in-process caller.
    std::uint64_t slot = 0;
    ReplyTo to;
    const AnswerEncoder* method = nullptr;  ///< Set for an admin call.
    // The remaining members are used for the metrics of client requests.
    bool is_request = false;
    port::Call call = port::Call::get;
    Level level = Level::table_default;
    Instant began{};
    void clear() { *this = PendingCall{}; }
};

class PendingCalls {
public:
    port::Ticket open(Connection& connection, const ReplyTo& to, const AnswerEncoder& method);
    /// Registers a client's request, whose result and latency will be counted in the metrics.
    port::Ticket open(Connection& connection, const ReplyTo& to, const port::Request& request, Instant arrived);
    port::Ticket open(Asker& asker);
    /// Returns the call, or nullptr if it has been removed.
    PendingCall* find(port::Ticket ticket) { return calls_.find(slot_of(ticket)); }
    void close(port::Ticket ticket) { calls_.give_back(slot_of(ticket)); }
    /// Tells the node that nobody awaits the answer to a call that waits for changes, so that it frees the call's
    /// place.
    void abandon(port::Ticket ticket) {
        if (abandon_) abandon_(ticket);
    }
    void on_abandoned(std::function<void(port::Ticket)> abandon) { abandon_ = std::move(abandon); }
    /// Records the result of a client's request in the metrics. The caller must still close() the call.
    void answered(const PendingCall& call, RequestResult result) {
        if (call.is_request) requests_.answered(call.call, call.level, result, call.began);
    }
    std::size_t count() const { return calls_.used(); }
    RequestMetrics& requests() { return requests_; }

private:
    PendingCall& add(Connection& connection, const ReplyTo& to, port::Ticket& ticket);
    static base::SlotId slot_of(port::Ticket ticket) {
        return {static_cast<std::uint32_t>(ticket.value), static_cast<std::uint32_t>(ticket.value >> 32)};
    }
    base::Slab<PendingCall> calls_;
    RequestMetrics requests_;
    std::function<void(port::Ticket)> abandon_;
};

}  // namespace ashlar::host
