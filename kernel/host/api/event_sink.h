// The node as its handlers see it: takes events, on the loop, and tells the time of the turn.
#pragma once

#include "ashlar/types.h"
#include "port/event.h"

namespace ashlar::host {

class EventSink {
public:
    virtual const Now& now() = 0;
    /// May answer calls before it returns.
    virtual void step(const port::Event& event) = 0;

protected:
    ~EventSink() = default;
};

}  // namespace ashlar::host
