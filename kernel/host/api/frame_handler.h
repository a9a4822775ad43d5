// The interface through which a connection passes on the frames that it receives. It is called only on the event loop.
#pragma once

#include "ashlar/result.h"
#include "port/request.h"

namespace ashlar::host {

class Connection;

class FrameHandler {
public:
    /// Handles a call by opening one reply slot, which it finishes now or later. `payload` is valid only during the
    /// call. Returns false if the frame is not a valid call, and the connection is then closed.
    virtual bool take(Connection& from, View payload) = 0;
    /// Answers a call with the error `why`, given only the first bytes of the call. Returns false if those bytes are
    /// not the beginning of a valid call.
    virtual bool refuse_call(Connection& from, View beginning, const port::Rejection& why) = 0;
    /// Reports that the call's connection has closed, so its answer is no longer needed.
    virtual void forget(port::Ticket ticket) = 0;

protected:
    ~FrameHandler() = default;
};

}  // namespace ashlar::host
