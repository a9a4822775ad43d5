// The interface of a check that watches the clients' requests, and the messages that the nodes exchange for them.
#pragma once

#include <functional>

#include "wire/message.h"

namespace ashlar::sim {

class Machine;
struct OwnedAnswer;
struct OwnedOrder;

/// An observer must not draw random numbers or schedule anything, so that it leaves the course of a run unchanged.
class RequestObserver {
public:
    virtual ~RequestObserver() = default;

    /// A client sends a request to `asked`. The returned function, unless it is empty, is called with the response.
    virtual std::function<void(const OwnedAnswer&)> requested(Machine& asked, const OwnedOrder& order) = 0;
    /// A node sends a message on its peer link. The message may never arrive.
    virtual void sent(Machine& from, NodeId to, const wire::Message& message) = 0;
    /// A node receives a message on its peer link.
    virtual void received(Machine& /*at*/, NodeId /*from*/, const wire::Message& /*message*/) {}
};

}  // namespace ashlar::sim
