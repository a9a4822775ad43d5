// Decides when this node publishes a new version of its gossip entry, which all other nodes then fetch.
//
// A change is *news* if other nodes must act on it soon, such as a new address, a failure report or a full disk. News
// is published with the next heartbeat. Other fields, such as the load and the epoch, change all the time, and spread
// only together with news or with the periodic refresh. Event loop only.
#pragma once

#include "wire/roster_entry.h"

namespace ashlar::member {

class OwnNews {
public:
    /// Checks this node's entry for changes that must be published. Call it before every send of the entry. Otherwise a
    /// peer could receive a short-lived change and never learn that it was undone.
    void observe(const wire::RosterEntry& self);
    /// Publishes a new version of the entry with the next heartbeat, even if nothing has changed.
    void refresh() { is_pending_ = true; }
    /// Raises the heartbeat by one. With `always`, this heartbeat and the next count as changes of the entry.
    void beat(wire::RosterEntry& self, bool always);

private:
    wire::RosterEntry observed_;
    bool is_pending_ = true;
};

}  // namespace ashlar::member
