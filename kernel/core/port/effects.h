// Everything that a node can ask its host to do. The node calls these methods during Node::step, in the order in which
// the effects must happen.
//
// The host carries out each effect at once, so a reply is encoded while its views are valid. The simulator queues them.
// No effect may call back into the node.
#pragma once

#include <cstdint>
#include <span>

#include "ashlar/storage_engine.h"
#include "port/admin_request.h"
#include "port/event.h"
#include "port/request.h"

namespace ashlar::port {

/// The queues of blocking work. The two read queues run several items at once, and the others one at a time.
enum class WorkQueue : std::uint8_t {
    sync,             ///< Writes and syncs the commit log.
    read,             ///< Runs the lookups and scans for which a client is waiting.
    maintain,         ///< Flushes, compacts, scrubs and creates checkpoints.
    ledger,           ///< Writes the node metadata.
    plan,             ///< Computes preference lists and ring plans, in the order of submission.
    background_read,  ///< Runs all other lookups and scans.
};
inline constexpr std::size_t work_queues = 6;

/// The destination of a message. The host keeps its connections by address, and has no membership list.
struct Peer {
    NodeId node;   ///< On the background channel, 0 means any node at this address, such as a seed.
    View address;  ///< The host:port of the channel.
    /// The newest protocol version that both nodes are known to speak, and which the message may therefore use.
    std::uint8_t protocol = wire::protocol_min;
};

class Effects {
public:
    /// Sends the reply to a client's request. Its views are valid only during the call.
    virtual void reply(Ticket ticket, const Reply& reply) = 0;
    virtual void refuse(Ticket ticket, const Failure& failure) = 0;
    /// Sends the answer to an admin call that has succeeded.
    virtual void answer(Ticket ticket, const AdminAnswer& answer) = 0;
    /// Sends a message to another node. Messages stay in order per peer and channel, but may be lost or delayed. Those
    /// of one turn are sent together. Returns false, and sends nothing, if the queue to the peer is full.
    virtual bool send(const Peer& to, Channel channel, const wire::Message& message) = 0;
    /// Runs work.run() on a worker thread, unless it is still queued at `until`, and then steps the node with WorkDone.
    /// The node keeps `work` alive until that event.
    virtual void run(WorkQueue queue, WorkId id, Work& work, Instant until) = 0;
    /// Requests a Woken event at or after `when`. Of several pending requests, only the earliest has an effect.
    virtual void wake_at(Instant when) = 0;
    /// Reports that all data is durable and no work is in progress, so the event loop may exit.
    virtual void stopped() = 0;

protected:
    ~Effects() = default;
};

}  // namespace ashlar::port
