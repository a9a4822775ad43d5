// Admits another node's request only if both nodes agree on the replicas of its keys.
//
// The nodes compare the *term* of the tokens, which is the epoch in which their replicas last changed
// (ring/topology.h). Without rebalancing, that is the epoch of the ring. A request from an older term is rejected, and
// its sender is sent the newer metadata. A request from a newer term is rejected while this node catches up. Both fail
// with `conflict`, which no other error between replicas uses, and the sender retries. Acknowledgements from two terms
// therefore never form one quorum. Event loop only.
#pragma once

#include "port/turn.h"
#include "tables/catalogue.h"
#include "wire/message.h"

namespace ashlar::tables {

/// Exchanges the cluster metadata between nodes. It is implemented in kernel/core/consensus.
class StateExchange {
public:
    /// Sends this node's cluster metadata to a node that has an older epoch.
    virtual void give(const port::Turn& turn, NodeId to) = 0;
    /// Requests the cluster metadata from a node that has a newer epoch.
    virtual void catch_up(const port::Turn& turn, NodeId from) = 0;

protected:
    ~StateExchange() = default;
};

class EpochFence {
public:
    explicit EpochFence(Catalogue& catalogue) : catalogue_(catalogue) {}
    /// `exchange` must outlive this object. Until this is called, a mismatch triggers no exchange of metadata.
    void connect(StateExchange& exchange) { exchange_ = &exchange; }

    /// Returns the table if both nodes agree on the replicas of `tokens`. Fails with not_found for an unknown table.
    Result<ServedTable*> admit(const port::Turn& turn, NodeId from, Epoch asked, TableId table,
                               const TokenRange& tokens) const;
    /// Admits a request about many partitions and tables, for which both nodes must have the same ring epoch.
    Result<void> admit_epoch(const port::Turn& turn, NodeId from, Epoch asked) const;
    /// Admits a request for a serial table, for which both nodes must have exactly the same metadata epoch.
    Result<void> admit_serial_term(const port::Turn& turn, NodeId from, Epoch asked) const {
        return compare(turn, from, asked, catalogue_.serial().term);
    }
    /// Whether a replica rejected a request because the two nodes are in different epochs.
    static bool held(const wire::Fault& fault) { return fault.code == static_cast<std::uint8_t>(Code::conflict); }

private:
    Result<void> compare(const port::Turn& turn, NodeId from, Epoch asked, Epoch mine) const;

    Catalogue& catalogue_;
    StateExchange* exchange_ = nullptr;
};

}  // namespace ashlar::tables
