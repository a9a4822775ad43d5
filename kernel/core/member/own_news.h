// Decides which heartbeats of this node are new versions of its entry, which all other nodes then fetch.
//
// A change is *news* if others must act on it soon: an address, an accusation, a counter lease, a full disk. The other
// fields are statistics, such as the load, and progress that only the coordinator of a rebalancing waits for, such as
// the epoch. They change all the time, and spread only with the next news or the next refresh. Event loop only.
#pragma once

#include "wire/roster_entry.h"

namespace ashlar::member {

class OwnNews {
public:
    /// Must be called before the entry is sent. A change that a peer has seen counts as news even if it is undone at
    /// once.
    void observe(const wire::RosterEntry& self);
    /// Makes the next heartbeat a new version.
    void refresh() { is_pending_ = true; }
    /// Raises the heartbeat by one. With `always`, this heartbeat and the next are new versions.
    void beat(wire::RosterEntry& self, bool always);

private:
    wire::RosterEntry observed_;
    bool is_pending_ = true;
};

}  // namespace ashlar::member
