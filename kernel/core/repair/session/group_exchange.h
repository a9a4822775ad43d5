// One comparison of a whole group of partitions, in all of its tables, with all other owners.
//
// This node hashes what it holds once, and asks each owner whether it holds the same. Where one does not, it asks for
// the hash of each table, then of each partition of the tables that differ. What is equal at all owners is proven: they
// hold all that any of them held when the exchange began, since all were compared with the same hashes of this node.
// What differs gets rounds of its own (sync_round.h). Loop only.
#pragma once

#include <deque>
#include <set>

#include "repair/session/group_hashes.h"

namespace ashlar::repair {

struct GroupExchangeRequest {
    Epoch epoch;
    TableId table;  ///< any of the group: with the token it names the group to the others
    Token token = 0;
    std::vector<NodeId> others;
    std::set<TableId> forgets;  ///< tables whose tombstones can be purged, which takes rounds of their own
    GroupToHash group;
};

struct GroupOutcome {
    bool answered = false;  ///< by all other owners, to the end
    bool lasting = false;   ///< it failed for another reason than a newer epoch at a peer
    GroupCells differing;
    std::map<std::pair<TableId, std::uint32_t>, std::uint32_t> keys;  ///< of what differs, at the owner with most
    GroupCells left_out;  ///< with the differing ones all that is not proven
    std::set<NodeId> silent;
    std::string problem;
};

class GroupExchange : public std::enable_shared_from_this<GroupExchange> {
public:
    using Then = std::function<void(const port::Turn&, const GroupOutcome&)>;

    GroupExchange(RoundTools& tools, const PurgePermits& permits, GroupExchangeRequest request, Then then)
        : tools_(tools), permits_(permits), request_(std::move(request)), then_(std::move(then)) {}
    void begin(const port::Turn& turn);
    /// Nobody is told the outcome any more.
    void stop() { then_ = nullptr; }

private:
    void hashed(const port::Turn& turn, const Result<std::vector<TableHashes>>& mine);
    wire::GroupRequest question(TableId table) const;
    void ask(const port::Turn& turn, NodeId node);
    void heard(const port::Turn& turn, NodeId node, const wire::Message* message);
    void compare_tables(NodeId node, const wire::GroupResponse& response);
    void next_table(const port::Turn& turn, NodeId node);
    void compare_partitions(const TableHashes& mine, const wire::GroupResponse& response);
    /// The response, or nothing: the owner proves nothing.
    const wire::GroupResponse* usable(NodeId node, const wire::Message* message);
    void failed(NodeId node, const Error& error);
    /// An owner was compared, or this node's own part is done.
    void done(const port::Turn& turn);
    const TableHashes& held(TableId table) const;

    RoundTools& tools_;
    const PurgePermits& permits_;
    GroupExchangeRequest request_;
    Then then_;
    std::vector<TableHashes> mine_;
    SetHash sum_;
    std::map<NodeId, std::deque<TableId>> tables_;  ///< that differ and were not looked into yet
    std::size_t waiting_ = 0;
    GroupOutcome outcome_;
};

}  // namespace ashlar::repair
