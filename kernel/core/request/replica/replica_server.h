// Serves the reads, writes, scans and hints that other nodes send to this replica, if both nodes are in the same epoch
// (tables/epoch_fence.h).
//
// The coordinator has validated the contents of a write, so a replica rejects only bytes that are not a well-formed
// entry of the table. Work whose deadline has passed is skipped. Event loop only.
#pragma once

#include "ashlar/host.h"
#include "base/fair_slots.h"
#include "member/members.h"
#include "port/limits.h"
#include "request/memory_pools.h"
#include "request/replica/local_replica.h"
#include "request/replica/waits.h"
#include "request/scan/range_reader.h"
#include "request/versions/recent_requests.h"
#include "tables/catalogue.h"
#include "tables/entry_check.h"
#include "tables/epoch_fence.h"
#include "tables/hint_store.h"

namespace ashlar::request {

class ReplicaServer final : private LocalReplica::Listener {
public:
    ReplicaServer(tables::Catalogue& catalogue, const tables::EpochFence& fence, StorageEngine& engine,
                  port::Works& works, RangeReader& ranges, tables::GroupCommit& syncs, member::Members& members,
                  tables::HintStore& hints, tables::HybridClock& stamps, RequestMemory& requests, MemoryPools& memory,
                  const port::Limits& limits, Meter& meter);

    void hear(const port::Turn& turn, NodeId from, const wire::ReadRequest& ask);
    /// Returns whether the write was admitted. `from` gets a response in either case, except to an early copy.
    bool hear(const port::Turn& turn, NodeId from, const wire::WriteRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::ScanRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::PushHint& hint);
    void hear(const port::Turn& turn, NodeId from, const wire::RelayRequest& ask);
    std::size_t waiting() const { return asked_.used(); }
    /// Rejects all further requests.
    void close() { closed_ = true; }

private:
    enum class Kind : std::uint8_t { read, write, scan, hint };
    /// A request that waits for a worker thread or a sync.
    struct Asked {
        NodeId from;
        wire::Ref ref;
        TableId table;
        Kind kind = Kind::read;
        bool digest = false;
        Instant until;
        Reservation room;  ///< The memory that is reserved for a scan.
        Waits waits = {};
        bool may_have_seen = false;  ///< See wire::ReadResponse.
        void clear() { room = {}; }
    };

    /// The fields of a scan's response, apart from its entries.
    struct ScanAsked {
        NodeId from;
        wire::Ref ref;
        TableId table;
        bool is_list = false, digest = false, complete = true, returned = false;
    };

    void scan_done(const port::Turn& turn, const ScanAsked& scan, const RangePart& part, Result<void> outcome,
                   const Waits& waits);
    /// Writes an entry that was admitted and checked. The response follows when it is as durable as requested.
    void keep(const port::Turn& turn, const tables::ServedTable& table, const LocalWrite& ask);
    /// Stores a write of which this node is a future replica (coordinator/write/early_copies.h), or drops it.
    bool hear_early_copy(const port::Turn& turn, NodeId from, const wire::WriteRequest& copy);
    void remember_request_ids(const port::Turn& turn, const tables::ServedTable& table, const EntryKey& key,
                              View entry);
    /// Whether there is room for one more request to this table.
    Result<void> admit(TableId table) const;
    Result<tables::ServedTable*> admit(const port::Turn& turn, NodeId from, Epoch epoch, TableId table,
                                       const TokenRange& tokens) const;
    Result<tables::ServedTable*> admit(const port::Turn& turn, NodeId from, const wire::PushHint& hint) const;
    base::SlotId remember(const port::Turn& turn, Kind kind, TableId table, NodeId from, wire::Ref ref, Duration left);

    // These two functions respond to the request and free its slot.
    void read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) override;
    void write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) override;
    void send_to_peer(const port::Turn& turn, NodeId to, port::Channel channel, const wire::Message& message);

    tables::Catalogue& catalogue_;
    const tables::EpochFence& fence_;
    StorageEngine& engine_;
    RangeReader& ranges_;
    tables::GroupCommit& syncs_;
    member::Members& members_;
    tables::EntryCheck entries_;
    RequestMemory& requests_;
    const port::Limits& limits_;
    Meter::Counter& served_;
    Meter::Counter& refused_;
    Meter::Counter& relayed_;
    Meter::Counter& stored_copies_;
    Meter::Counter& dropped_copies_;
    LocalReplica replica_;
    MemoryPools& memory_;
    base::Slab<Asked> asked_;
    base::FairSlots shares_;
    bool closed_ = false;
};

}  // namespace ashlar::request
