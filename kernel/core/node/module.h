// The interface through which code outside the kernel takes part in a node's steps (Node::attach).
//
// A module is as deterministic as the node. Every method is called on the event loop, for the modules in the order in
// which they were attached.
#pragma once

#include "port/effects.h"
#include "port/event.h"

namespace ashlar::node {

class Module {
public:
    virtual ~Module() = default;

    /// Offers an admin call whose permissions the node has checked. A module that returns true must answer or refuse
    /// the call, now or later.
    virtual bool administer(const port::Turn&, const port::AdminRequest&) { return false; }
    /// Passes on a message from another node that the kernel does not handle itself.
    virtual void hear(const port::Turn&, NodeId, const wire::Message&) {}
    /// Reports that the connection to a node has broken, so that its responses will not arrive.
    virtual void lost(const port::Turn&, NodeId) {}
    /// Is called at the time that due() returns, and may be called earlier.
    virtual void pump(const port::Turn&) {}
    virtual Instant due() const { return port::never; }
    /// Reports that the node is stopping. Neither administer() nor pump() is called afterwards.
    virtual void close(const port::Turn&) {}
};

}  // namespace ashlar::node
