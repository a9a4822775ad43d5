// Answers the comparisons that other nodes start: returns hashes and entries, and merges the entries they send.
//
// A request for another epoch or an unknown table is rejected, and its sender retries once both nodes have the same
// ring. Received entries are validated, merged, and acknowledged once they are synced. If a round asks about entries in
// a partition that this node does not own, and the node has no hints left to deliver, it drops those entries, because
// the replicas have received them. Only a limited number of requests run at a time. Event loop only.
#pragma once

#include "base/token_ranges.h"
#include "repair/scheduler/partition_schedule.h"
#include "repair/session/entry_scan.h"
#include "repair/session/group_hashes.h"
#include "repair/session/round_state.h"
#include "repair/tombstones/purge_permits.h"

namespace ashlar::repair {

class ExchangeResponder {
public:
    ExchangeResponder(RoundTools& tools, PurgePermits& permits, PartitionSchedule& partitions)
        : tools_(tools), permits_(permits), partitions_(partitions) {}

    void hear(const port::Turn& turn, NodeId from, const wire::HashRequest& ask);
    /// Answers a comparison of a partition group. The schedule must have been updated for the current epoch.
    void hear(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::FetchRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::PushEntries& give);
    /// Refuses every request from now on.
    void close() { closed_ = true; }

private:
    Result<void> admit(const port::Turn& turn, NodeId from, TableId table, Epoch epoch,
                       const std::vector<TokenRange>& pieces) const;
    Result<void> admit_more() const;
    Result<GroupToHash> admit(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask) const;
    static Result<void> check_pieces(const std::vector<TokenRange>& pieces);
    void sum_slices(const port::Turn& turn, NodeId from, const wire::HashRequest& ask);
    void summed(const port::Turn& turn, NodeId from, const wire::HashRequest& ask, const HashReport& report);
    void send_page(const port::Turn& turn, NodeId to, wire::Ref ref, const EntryScan& scan);
    void note_round(Instant now, NodeId from, const wire::HashRequest& ask);
    void note_waiting(TableId table, const std::vector<TokenRange>& pieces, const HashReport& report);
    void drop_unowned(TableId table, const std::vector<TokenRange>& pieces);
    /// Sends a response, and retries for a few seconds if the recipient's address is not known yet.
    void respond(const port::Turn& turn, NodeId to, port::Channel channel, const wire::Message& message,
                 unsigned tries = 0);
    template <class Response>
    void refuse(const port::Turn& turn, NodeId to, wire::Ref ref, const Error& why);

    RoundTools& tools_;
    PurgePermits& permits_;
    PartitionSchedule& partitions_;
    std::size_t under_way_ = 0;
    bool closed_ = false;
};

}  // namespace ashlar::repair
