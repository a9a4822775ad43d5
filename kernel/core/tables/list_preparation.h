// Computes the preference lists of new cluster metadata on a worker thread before the node stores and serves it, so
// that the event loop finds them in the cache. Event loop only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "ledger/agreed.h"
#include "port/works.h"
#include "ring/replicators.h"

namespace ashlar::tables {

/// Returns the rings and moves that this cluster metadata describes, from the cache if they are already in use.
std::shared_ptr<const ring::Topology> topology_of(const ledger::Agreed& state, const ring::Replicators& replicators);
/// Returns a table's replication in each ring of a rebalancing: the former rings and the new one.
std::vector<Replication> replications_of(const port::Table& table, const port::RingMove& move);

class ListPreparation {
public:
    /// The callback of prepare(). The preference lists stay cached for as long as its second argument is held.
    using Then = std::function<void(const port::Turn&, std::shared_ptr<const void>)>;

    ListPreparation(const ring::Replicators& replicators, port::Works& works)
        : replicators_(replicators), works_(works) {}

    /// Calls `then` once all preference lists for `state` are ready, which may be at once. Calls complete in the order
    /// in which they were made. All replicators that `state` names must be loaded.
    void prepare(const port::Turn& turn, const ledger::Agreed& state, Then then);

private:
    const ring::Replicators& replicators_;
    port::Works& works_;
    std::size_t waiting_ = 0;
};

}  // namespace ashlar::tables
