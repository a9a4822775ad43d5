// One comparison of a group of partitions that have the same replicas, in all tables and with all other replicas.
//
// This node hashes its data once, and asks each replica whether it has the same hash. If a replica differs, the node
// asks for the hash of each table, and then of each partition in the tables that differ. A partition that is equal on
// all replicas is verified in sync. A partition that differs is then compared and repaired on its own (sync_round.h).
// Event loop only.
#pragma once

#include <deque>
#include <set>

#include "repair/session/group_hashes.h"

namespace ashlar::repair {

struct GroupExchangeRequest {
    Epoch epoch;
    TableId table;  ///< Any table of the group. Together with `token`, it identifies the group to the other replicas.
    Token token = 0;
    std::vector<NodeId> others;
    /// The tables with purgeable tombstones. Their partitions that hold any are left to individual comparisons.
    std::set<TableId> forgets;
    GroupToHash group;
};

struct GroupOutcome {
    bool answered = false;  ///< All other replicas responded to every request.
    bool lasting = false;   ///< The comparison failed for a reason other than a stopping peer or another epoch.
    GroupCells differing;
    /// The highest key count of any replica for each differing partition.
    std::map<std::pair<TableId, std::uint32_t>, std::uint32_t> keys;
    GroupCells left_out;  ///< All partitions that were not verified, including the differing ones.
    std::set<NodeId> silent;
    std::string problem;
};

class GroupExchange : public std::enable_shared_from_this<GroupExchange> {
public:
    using Then = std::function<void(const port::Turn&, const GroupOutcome&)>;

    GroupExchange(RoundTools& tools, const PurgePermits& permits, GroupExchangeRequest request, Then then)
        : tools_(tools), permits_(permits), request_(std::move(request)), then_(std::move(then)) {}
    void begin(const port::Turn& turn);
    /// Abandons the exchange without calling its callback.
    void stop() { then_ = nullptr; }

private:
    void hashed(const port::Turn& turn, const Result<std::vector<TableHashes>>& mine);
    wire::GroupRequest question(TableId table) const;
    void ask(const port::Turn& turn, NodeId node);
    void heard(const port::Turn& turn, NodeId node, const wire::Message* message);
    void compare_tables(NodeId node, const wire::GroupResponse& response);
    void next_table(const port::Turn& turn, NodeId node);
    void compare_partitions(const TableHashes& mine, const wire::GroupResponse& response);
    /// Returns the replica's response, or records a failure and returns nullptr.
    const wire::GroupResponse* usable(NodeId node, const wire::Message* message);
    void failed(NodeId node, const Error& error);
    /// Notes that one replica has been compared, or that the local disk sync is done. The last call ends the exchange.
    void done(const port::Turn& turn);
    const TableHashes& held(TableId table) const;

    RoundTools& tools_;
    const PurgePermits& permits_;
    GroupExchangeRequest request_;
    Then then_;
    std::vector<TableHashes> mine_;
    SetHash sum_;
    /// For each replica, the differing tables that have yet to be compared by partition.
    std::map<NodeId, std::deque<TableId>> tables_;
    std::size_t waiting_ = 0;
    GroupOutcome outcome_;
};

}  // namespace ashlar::repair
