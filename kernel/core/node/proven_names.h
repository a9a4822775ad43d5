// Checks that the node ID in a message belongs to the name in the sender's certificate.
//
// A ring member must keep the name that this node has recorded for it (address_book.h). Any other node has the name in
// its roster entry, which only its own gossip can change. A compromised node therefore cannot vote, respond or write in
// the name of another. Without TLS there are no certificates, and every message is accepted. Event loop only.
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

    /// Returns false if the message must be discarded.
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
