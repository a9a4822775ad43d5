// Adds up what the nodes store of each table that has a quota, and passes the totals to the kernel (see
// tables/table_usage.h).
//
// The members that are not down form a tree in the order of their IDs. Every second, each node sends the sums of its
// subtree to its parent, and the root's totals travel back down. An urgent measurement (see local_usage.h) is passed on
// sooner. No messages are sent while no table has a quota.
//
// Each sum of bytes comes with the sum of the token ranges that it covers, and the usage is their quotient: the size of
// the average replica. The result therefore stays close to the truth if a node is down, is being rebuilt, or is counted
// twice while the nodes disagree about the tree. A node that receives nothing from its parent acts as a root. Use the
// class only on the event loop.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/repeats.h"
#include "server/quota/local_usage.h"

namespace ashlar::server {

inline constexpr std::size_t children_most = 32;

/// Returns the parent of `self` among the sorted nodes, or no value for the root. A parent has a lower ID than its
/// children, so reports cannot circulate even if the nodes have different lists.
std::optional<NodeId> parent_among(std::span<const NodeId> nodes, NodeId self);
/// Returns the size of one copy of a table, given the sum over its replicas. If the measurements cover less than the
/// whole ring, their sum is returned as it is. Extrapolating would be wrong for unevenly spread data.
std::uint64_t usage_of(const MeasuredTable& sum);

class UsageExchange final : public node::Module {
public:
    UsageExchange(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                  const node::Storage& storage, const node::Controls& controls);

    wire::MessageTypes messages() const override { return wire::types_of<UsageReport, UsageTotals>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;

private:
    struct Child {
        std::vector<MeasuredTable> tables;
        Instant heard;
    };

    Instant exchange_due() const;
    void exchange(const port::Turn& turn);
    void choose_parent(Instant now);
    std::vector<MeasuredTable> subtree_sums() const;
    void decide(const port::Turn& turn, const std::vector<MeasuredTable>& sums);
    void adopt(const port::Turn& turn, const UsageTotals& totals);
    void send(const port::Turn& turn, NodeId to, const wire::Message& message) const;

    tables::Catalogue& catalogue_;
    const access::Guard& guard_;
    const node::Peers peers_;
    Log& log_;
    LocalUsage local_;
    Epoch followed_;  ///< The epoch of the cluster metadata that `local_` knows.
    std::map<NodeId, Child> children_;
    std::optional<NodeId> parent_;
    std::optional<Instant> placed_at_;  ///< When this node got its present parent, or became the root.
    Instant parent_heard_{0};
    Instant exchanged_at_{0};
    std::size_t tables_exchanged_ = 0;
    bool is_urgent_ = false;
    base::Repeats warnings_;
};

}  // namespace ashlar::server
