// Handles the frames of a connection. Loop only.
#pragma once

#include "ashlar/result.h"
#include "port/request.h"

namespace ashlar::host {

class Connection;

class FrameHandler {
public:
    /// `payload` is valid only during the call. Opens one slot of the connection and answers it, now or later. False:
    /// the frame is not a valid call, and the connection is closed.
    virtual bool take(Connection& from, View payload) = 0;
    /// Answers a call that is not served, of which this is the beginning. False: it is not a valid call.
    virtual bool refuse_call(Connection& from, View beginning, const Error& why) = 0;
    /// The connection of this call has closed: its answer is no longer needed.
    virtual void forget(port::Ticket ticket) = 0;

protected:
    ~FrameHandler() = default;
};

}  // namespace ashlar::host
