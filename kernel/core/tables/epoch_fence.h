// Admits a request of another node only if both nodes know the same owners of its keys.
//
// Both compare the term of the tokens: the epoch in which their owners last changed (ring/topology.h). While nothing
// moves that is the epoch of the agreed state. A request of an older term is refused, and its sender gets the newer
// state. A request of a newer term is refused until this node has caught up, which it begins to do. Both fail with
// `conflict`, which no other failure between replicas uses, and the sender asks again. So acknowledgements of two terms
// never form one quorum. Loop only.
#pragma once

#include "port/turn.h"
#include "tables/catalogue.h"
#include "wire/message.h"

namespace ashlar::tables {

/// Sends the agreed state from node to node (implemented by kernel/core/consensus).
class StateExchange {
public:
    /// Sends this node's state to a node with an older one.
    virtual void give(const port::Turn& turn, NodeId to) = 0;
    /// Asks a node with a newer state for it.
    virtual void catch_up(const port::Turn& turn, NodeId from) = 0;

protected:
    ~StateExchange() = default;
};

class EpochFence {
public:
    explicit EpochFence(Catalogue& catalogue) : catalogue_(catalogue) {}
    /// `exchange` must outlive this object. Until then no node is told of another epoch.
    void connect(StateExchange& exchange) { exchange_ = &exchange; }

    /// Also fails with not_found if there is no such table.
    Result<ServedTable*> admit(const port::Turn& turn, NodeId from, Epoch asked, TableId table,
                               const TokenRange& tokens) const;
    /// The same for a request about many partitions and tables: both nodes must be at the same epoch.
    Result<void> admit_epoch(const port::Turn& turn, NodeId from, Epoch asked) const;
    /// The same for serial tables, where an epoch that changes only settings counts too.
    Result<void> admit_serial_term(const port::Turn& turn, NodeId from, Epoch asked) const {
        return compare(turn, from, asked, catalogue_.serial().term);
    }
    /// Whether a replica refused because one of the two nodes is at another epoch.
    static bool held(const wire::Fault& fault) { return fault.code == static_cast<std::uint8_t>(Code::conflict); }

private:
    Result<void> compare(const port::Turn& turn, NodeId from, Epoch asked, Epoch mine) const;

    Catalogue& catalogue_;
    StateExchange* exchange_ = nullptr;
};

}  // namespace ashlar::tables
