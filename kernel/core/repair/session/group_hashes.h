// Hashes this node's data in a group of partitions, in all of its tables, for one side of a group comparison.
//
// The tables are hashed one at a time, from their Merkle trees. Each comparison scans only a limited number of stale
// leaves. A partition that would need more is reported as unknown, and is compared on its own. Event loop only.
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
    std::vector<TokenRange> partitions;  ///< All partitions of the group.
    WallTime as_of{0};
    GroupCells left_out;
};

struct PartitionHash {
    std::uint32_t number = 0;  ///< The index in GroupToHash::partitions.
    bool known = true;
    bool has_tombstones = false;
    SetHash sum;
    std::uint32_t keys = 0;
};
/// The hashes of one table's partitions, in order. Partitions that are known to be empty are omitted.
struct TableHashes {
    TableId table;
    std::vector<PartitionHash> partitions;
    bool known = true;  ///< The hashes of all partitions are known.
    SetHash sum;        ///< The sum over the known partitions.
};

/// Combines the hashes of several tables. An entry's hash does not depend on its table, so each table's ID is mixed in.
SetHash hash_of(const std::vector<TableHashes>& tables);

class GroupHashes : public std::enable_shared_from_this<GroupHashes> {
public:
    /// Receives the hashes of the non-empty tables, in order.
    using Then = std::function<void(const port::Turn&, const Result<std::vector<TableHashes>>&)>;

    GroupHashes(RoundTools& tools, const PurgePermits& permits, GroupToHash group, Then then)
        : tools_(tools), permits_(permits), group_(std::move(group)), then_(std::move(then)) {}
    void go_on(const port::Turn& turn);

private:
    /// Whether the table's Merkle tree shows, without a scan, that the table is empty.
    bool is_empty(TableId table) const;
    void ask(const port::Turn& turn, TableId table);
    void add_table(TableId table, const std::vector<std::uint32_t>& numbers, const HashReport& report);

    RoundTools& tools_;
    const PurgePermits& permits_;
    GroupToHash group_;
    Then then_;
    std::size_t next_ = 0;  ///< The index of the next table to hash.
    std::size_t scans_ = 0;
    std::size_t looked_at_ = 0;  ///< The partitions looked up in this iteration of the event loop.
    bool is_looking_ = false;
    std::vector<TableHashes> found_;
};

}  // namespace ashlar::repair
