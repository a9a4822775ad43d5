// All that a node may ask of the world. Called during Node::step, in the order things shall happen.
//
// The host carries them out at once (a reply is encoded while its views are valid); the simulator queues
// them. None may call back into the node.
#pragma once

#include <cstdint>
#include <span>

#include "ashlar/storage_engine.h"
#include "port/admin_calls.h"
#include "port/event.h"
#include "port/request.h"

namespace ashlar::port {

/// Which queue of worker threads a piece of work joins.
enum class WorkQueue : std::uint8_t {
    sync,             ///< one at a time: commit log
    read,             ///< several: the look-ups and scans for which a client waits
    maintain,         ///< one at a time: flush, compaction, scrub, checkpoint
    ledger,           ///< one at a time: the ledger's file
    plan,             ///< one at a time, in order: preference lists and plans, which need only the processor
    background_read,  ///< several: all other look-ups and scans
};
inline constexpr std::size_t work_queues = 6;

/// Whom to say something to. The world keeps connections by address; it knows no roster.
struct Peer {
    NodeId node;   ///< {0}: whoever is there (a seed); background only
    View address;  ///< host:port of the channel
    /// The newest that both speak, as far as this node has heard: what is said may need it.
    std::uint8_t protocol = wire::protocol_min;
};

class Effects {
public:
    /// The answer to a request. Views are valid during the call only.
    virtual void reply(Ticket ticket, const Reply& reply) = 0;
    virtual void refuse(Ticket ticket, const Failure& failure) = 0;
    /// The answer to an operator's call, unless it is refused.
    virtual void answer(Ticket ticket, const AdminAnswer& answer) = 0;
    /// Says something to another node, in order per peer and channel; the message may be lost, and late. False: not
    /// taken (the queue towards it is full), nothing was said. What is said in one turn travels together.
    virtual bool send(const Peer& to, Channel channel, const wire::Message& message) = 0;
    /// Run work.run() on a worker thread, unless its turn there comes after `until`, then step the node with WorkDone.
    /// The node owns the work until then.
    virtual void run(WorkQueue queue, WorkId id, Work& work, Instant until) = 0;
    /// Step with Woken no earlier than this. A later call with an earlier moment wins; a later one adds nothing.
    virtual void wake_at(Instant when) = 0;
    /// Everything is durable and no work is under way: the loop may end.
    virtual void stopped() = 0;

protected:
    ~Effects() = default;
};

}  // namespace ashlar::port
