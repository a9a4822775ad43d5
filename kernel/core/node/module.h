// The interface through which code outside the core takes part in a node's steps (Node::attach). interfaces.h lists
// what a module may use in return.
//
// A module is as deterministic as the node. Every method is called on the event loop, for the modules in the order in
// which they were attached.
#pragma once

#include <functional>
#include <string>

#include "ledger/agreed.h"
#include "port/turn.h"

namespace ashlar::node {

/// Selects at which point of an event loop iteration (a turn) a module's pump() is called.
enum class Pumped : std::uint8_t {
    /// Before the coordinator runs, so that reads started by the module proceed in the same turn.
    before_requests,
    /// In every turn, before the turn's writes are synced, and also while the node is stopping. Such a module learns of
    /// a lost connection before the coordinator does. This is meant for a request::TableProtocol.
    every_turn,
    last,
};

class Module {
public:
    using Then = std::function<void(const port::Turn&)>;

    virtual ~Module() = default;

    /// Offers the module an admin call whose permissions have been checked. If the module returns true, it has accepted
    /// the call and must answer or refuse it, now or later.
    virtual bool administer(const port::Turn&, const port::AdminRequest&) { return false; }
    /// Returns the module's own messages (wire/module_message.h), which the node passes to hear().
    virtual wire::MessageTypes messages() const { return {}; }
    virtual void hear(const port::Turn&, NodeId, const wire::Message&) {}
    /// Reports that the connection to a node has broken, so that its responses will not arrive.
    virtual void lost(const port::Turn&, NodeId) {}
    /// Reports new cluster metadata, after the table catalogue is updated and before any write uses the new metadata.
    virtual void decided(const port::Turn&, const ledger::Agreed& before, const ledger::Agreed& now) {}
    /// Reports that this node's disk is an outdated copy, such as a restored snapshot, so the module's files are
    /// outdated too. If that is already known at the start, Node::attach calls this.
    virtual void disk_is_outdated() {}
    /// Is called at the time that due() returns, and may be called earlier.
    virtual void pump(const port::Turn&) {}
    virtual Instant due() const { return port::never; }
    /// Returns a problem for the node's status, or an empty string.
    virtual std::string problem() const { return {}; }
    /// Reports that the node is stopping. Afterwards, administer() is not called, and pump() only for every_turn.
    virtual void close(const port::Turn&) {}
    /// Is called during a clean stop, when the last write is durable. The module saves its files and calls `then`.
    virtual void seal(const port::Turn& turn, Then then) { then(turn); }

    bool is_stirring() const { return is_stirring_; }

protected:
    /// Set this to have pump() called without delay, when a read or write has created work that due() did not report.
    bool is_stirring_ = false;
};

}  // namespace ashlar::node
