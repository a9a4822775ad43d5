// Whether a node speaks as itself: what it has proven by its certificate is a name, and each message names a node by
// its id.
//
// A member of the ring keeps the name that this node has noted of it (address_book.h). Of others the roster knows the
// name, which only their own gossip changes. So a node that was taken over cannot vote, answer or write in the place of
// another one. Without TLS nothing is proven, and every message is taken. Loop only.
#pragma once

#include "ashlar/host.h"
#include "ashlar/ring.h"
#include "base/repeats.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "port/event.h"

namespace ashlar::node {

class ProvenNames {
public:
    ProvenNames(const ledger::Changes& changes, const member::Members& members, Log& log, Meter& meter)
        : changes_(changes),
          members_(members),
          log_(log),
          refused_(meter.metric("ashlar_peer_messages_refused_total",
                                "Peer messages discarded because the sender's name did not match its certificate.",
                                "messages_refused_name")) {}

    /// False: the message is to be discarded.
    bool admits(const port::Heard& heard, const Ring& ring, Instant now);

private:
    View known_name(NodeId node) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    Log& log_;
    Meter::Counter& refused_;
    base::Repeats said_;
};

}  // namespace ashlar::node
