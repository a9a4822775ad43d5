// The members that have left the cluster recently. A follower of a change feed needs them, because the change log of a
// node that joined and left between two of its calls is gone. They are part of the cluster metadata while any table has
// a feed.
#pragma once

#include <string>
#include <vector>

#include "ashlar/types.h"
#include "kit/bytes.h"

namespace ashlar::ledger {

struct Agreed;

struct Departure {
    NodeId node;
    std::string datacentre;
    Epoch no_writes_from;  ///< Once it knew this epoch, the member stored no more writes as a replica.
    Epoch epoch;           ///< The first epoch without the member.
    bool operator==(const Departure&) const = default;
};

struct Departures {
    static constexpr std::size_t most = 64;
    std::vector<Departure> list;  ///< Oldest first.
    Epoch complete_after;         ///< Every departure after this epoch is listed.
    bool operator==(const Departures&) const = default;
};

/// Updates the departures of `next`, which is the state after `before`.
void note_departures(const Agreed& before, Agreed& next);
void put_departures(kit::Writer& out, const Departures& departures);
Departures take_departures(kit::Reader& in);

}  // namespace ashlar::ledger
