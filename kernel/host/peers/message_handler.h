// The interface that receives the messages of other nodes. It is called only on the event loop.
#pragma once

#include "port/event.h"

namespace ashlar::host {

class MessageHandler {
public:
    /// Delivers a message whose frame, cluster and protocol have been checked. `proven_name` is the name in the
    /// sender's TLS certificate, if any. `message` is valid only during the call. The handler may send messages.
    virtual void heard(const wire::Sender& from, View proven_name, port::Channel channel,
                       const wire::Message& message) = 0;
    /// Reports that the connection to a node broke or could not be made. It is never called from within a send.
    virtual void lost(NodeId peer) = 0;

protected:
    ~MessageHandler() = default;
};

}  // namespace ashlar::host
