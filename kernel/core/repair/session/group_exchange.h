// One comparison of a whole group of partitions, in all of its tables, with all other owners.
//
// This node hashes its data once, and asks each owner whether it has the same hash. If an owner differs, the node asks
// for the hash of each table, and then of each partition in the tables that differ. A partition that is equal on all
// owners is verified, because all of them were compared with the same hashes. A partition that differs gets its own
// round (sync_round.h). Event loop only.
#pragma once

#include <deque>
#include <set>

#include "repair/session/group_hashes.h"

namespace ashlar::repair {

struct GroupExchangeRequest {
    Epoch epoch;
    TableId table;  ///< Any table of the group. Together with `token`, it identifies the group to the other owners.
    Token token = 0;
    std::vector<NodeId> others;
    /// The tables whose tombstones can be purged, for which their partitions need individual rounds.
    std::set<TableId> forgets;
    GroupToHash group;
};

struct GroupOutcome {
    bool answered = false;  ///< All other owners responded to every request.
    bool lasting = false;   ///< The failure was not merely a peer that has another epoch or is stopping.
    GroupCells differing;
    /// The highest key count of any owner for each differing partition.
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
    /// Returns the owner's response, or records a failure and returns nullptr.
    const wire::GroupResponse* usable(NodeId node, const wire::Message* message);
    void failed(NodeId node, const Error& error);
    /// Counts one owner, or this node's own sync, as finished, and ends the exchange after the last.
    void done(const port::Turn& turn);
    const TableHashes& held(TableId table) const;

    RoundTools& tools_;
    const PurgePermits& permits_;
    GroupExchangeRequest request_;
    Then then_;
    std::vector<TableHashes> mine_;
    SetHash sum_;
    /// For each owner, the differing tables that have yet to be compared by partition.
    std::map<NodeId, std::deque<TableId>> tables_;
    std::size_t waiting_ = 0;
    GroupOutcome outcome_;
};

}  // namespace ashlar::repair
