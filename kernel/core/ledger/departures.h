// The members that have left the cluster recently, which the cluster metadata lists while any table has a change feed.
// A consumer of the feed needs this list, because a node may have joined and left between two of the consumer's calls,
// and that node's change log is then gone.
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
    Epoch no_writes_from;  ///< From this epoch on, the member no longer stored writes as a replica.
    Epoch epoch;           ///< The first epoch without the member.
    bool operator==(const Departure&) const = default;
};

struct Departures {
    static constexpr std::size_t most = 64;
    std::vector<Departure> list;  ///< Oldest first.
    Epoch complete_after;         ///< Every departure after this epoch is listed.
    bool operator==(const Departures&) const = default;
};

/// Records in `next` the members that have left since `before`, which is the metadata of the previous epoch.
void note_departures(const Agreed& before, Agreed& next);
void put_departures(kit::Writer& out, const Departures& departures);
Departures read_departures(kit::Reader& in);

}  // namespace ashlar::ledger
