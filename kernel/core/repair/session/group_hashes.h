// What this node holds of a group of partitions, in all of its tables, as hashes: one side of an exchange.
//
// One table after the other. What the trees know costs no read. Stale buckets are scanned, a bounded number for one
// exchange: a partition that then is still unknown is said to be, and gets a round of its own. Loop only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "repair/session/group_cells.h"
#include "repair/session/round_state.h"
#include "repair/tombstones/purge_permits.h"

namespace ashlar::repair {

struct GroupToHash {
    std::vector<TableId> tables;
    std::vector<TokenRange> partitions;  ///< all of the group
    WallTime as_of{0};
    GroupCells left_out;
};

struct PartitionHash {
    std::uint32_t number = 0;  ///< in GroupToHash::partitions
    bool known = true;
    bool has_tombstones = false;
    SetHash sum;
    std::uint32_t keys = 0;
};
/// Partitions that hold something, or are not known, in order.
struct TableHashes {
    TableId table;
    std::vector<PartitionHash> partitions;
    bool known = true;  ///< all of them are
    SetHash sum;        ///< of all
};

/// One hash of several tables. That of an entry does not depend on its table, so each table's is mixed with its id.
SetHash hash_of(const std::vector<TableHashes>& tables);

class GroupHashes : public std::enable_shared_from_this<GroupHashes> {
public:
    /// Gets the tables that hold something, in order.
    using Then = std::function<void(const port::Turn&, const Result<std::vector<TableHashes>>&)>;

    GroupHashes(RoundTools& tools, const PurgePermits& permits, GroupToHash group, Then then)
        : tools_(tools), permits_(permits), group_(std::move(group)), then_(std::move(then)) {}
    void go_on(const port::Turn& turn);

private:
    /// Whether the tree knows that there is nothing.
    bool is_empty(TableId table) const;
    void ask(const port::Turn& turn, TableId table);
    void take(TableId table, const std::vector<std::uint32_t>& numbers, const HashReport& report);

    RoundTools& tools_;
    const PurgePermits& permits_;
    GroupToHash group_;
    Then then_;
    std::size_t next_ = 0;  ///< index of the table
    std::size_t scans_ = 0;
    std::size_t looked_at_ = 0;  ///< partitions, in this turn
    bool is_looking_ = false;
    std::vector<TableHashes> found_;
};

}  // namespace ashlar::repair
