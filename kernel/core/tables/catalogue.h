// The tables that this node currently serves, each with its resolver and placement. Event loop only.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"
#include "ashlar/replicator.h"
#include "ashlar/storage_engine.h"
#include "base/token_ranges.h"
#include "kit/invariant.h"
#include "ledger/agreed.h"
#include "port/request.h"
#include "ring/key_groups.h"
#include "ring/partition_loads.h"
#include "ring/placement.h"
#include "tables/loaded_resolver.h"
#include "tables/missing_ranges.h"
#include "tables/replica_orders.h"
#include "tables/table_usage.h"
#include "tables/write_rules.h"

namespace ashlar::tables {

struct ServedTable {
    const port::Table* table = nullptr;
    std::size_t position = 0;  ///< The table's index in Agreed::tables.
    LoadedResolver resolver;
    WriteRules rules;
    ring::Separator separator;
    // Shared by all tables with the same replication.
    std::shared_ptr<ring::Placement> placement;
    std::shared_ptr<ReplicaOrders> orders;
    bool is_serial() const { return resolver.is_serial(); }
};

/// The parts of the cluster metadata that serial tables need (ledger/agreed.h).
struct SerialState {
    bool any = false;
    Epoch term;  ///< The current epoch. Serial tables elect their leaders anew in each.
    Epoch owned_since;
    WallTime purged_before{0};
};

class Catalogue {
public:
    /// `missing` holds the ranges for which this node lacks data. If it is nullptr, the node lacks nothing.
    Catalogue(ring::Replicators replicators, std::map<std::string, LoadedResolver> resolvers, ring::Seat seat,
              const MissingRanges* missing = nullptr)
        : replicators_(std::move(replicators)),
          resolvers_(std::move(resolvers)),
          seat_(std::move(seat)),
          missing_(missing) {}

    void replace(const ledger::Agreed& agreed);
    /// Serves these tables on a ring without any rebalancing.
    void replace(std::vector<port::Table> tables, std::shared_ptr<const Ring> ring, std::string replicator = {});
    /// Returns nullptr if there is no such table. The result is valid until replace().
    ServedTable* find(View name);
    ServedTable* find(TableId id);
    /// Returns a table that the caller has already found in this turn, or that it took from tables().
    [[gnu::always_inline]] ServedTable& at(TableId id, kit::SourceLine where = kit::SourceLine::here()) {
        return kit::existing(find(id), "a table is not used after it was dropped", where);
    }
    /// Whether this node serves reads of the token. If so, it holds all versions of the token's keys that it created
    /// under its current writer ID, because gaining tokens changes that ID (tables/ownership_change.h).
    bool is_read_here(const ServedTable& table, Token token) const;
    /// Whether this node serves reads of any of the ranges in `gaps`, for which it lacks data.
    bool is_read_here(const std::vector<ledger::Gap>& gaps);
    /// Whether this node serves reads of these tokens and has all of their data, so that its responses count towards R.
    /// All of `tokens` must have the same replicas. Call this before the read begins, because the answer can change.
    bool answers_for(const ServedTable& table, const TokenRange& tokens) const;
    /// Whether this node was down recently and may still await hints. Its responses then count only if too few other
    /// replicas respond.
    bool stands_aside() const { return stands_aside_; }
    void stand_aside(bool aside) { stands_aside_ = aside; }
    /// Whether this node may lack acknowledged writes, because it stands aside or is rejecting writes.
    bool may_be_stale() const { return stands_aside_ || rejects_writes_; }
    bool rejects_writes() const { return rejects_writes_; }
    void reject_writes(bool rejects) { rejects_writes_ = rejects; }
    /// Whether the partitioner has the capability keeps_key_order.
    bool keeps_order() const { return keeps_order_; }
    void keep_order(bool keeps) { keeps_order_ = keeps; }
    /// Returns the token's replicas in preference order, followed by those to which it is moving (Placement::holders).
    /// The result is empty if there is no such table.
    std::vector<NodeId> owners(TableId table, Token token);
    /// Whether the node is a ring member that has not been force-removed. Before the first ring, any node qualifies.
    bool may_own(NodeId node) const {
        return ring_->claims.empty() ||
               (ring_->member(node) != nullptr && !std::ranges::binary_search(topology_->move().dead, node));
    }
    /// The first token of the partition that holds `token`.
    Token partition_of(Token token) const {
        return ring_->claims.empty() ? Token{0} : ring_->claims[ring_->partition_of(token)].first;
    }
    /// Returns the epoch on which both nodes must agree for a request about these tokens (Topology::term).
    Epoch term(const TokenRange& tokens) const { return topology_->term(tokens); }
    /// Whether the table's resolver is loaded and makes it a serial table. The table need not exist yet.
    bool is_serial(const port::Table& table) const {
        const LoadedResolver* loaded = resolver(table.resolver);
        return loaded != nullptr && loaded->is_serial();
    }
    bool has_serial_table(const ledger::Agreed& state) const {
        return std::ranges::any_of(state.tables, [this](const port::Table& table) { return is_serial(table); });
    }
    const SerialState& serial() const { return serial_; }
    /// Returns the time up to which a table's tombstones may be purged. That is `proven`, the limit that anti-entropy
    /// has verified, but for a serial table at most the purge time in the cluster metadata.
    WallTime purge_limit(TableId table, WallTime proven) const;
    /// Notes that tombstones up to `proven` are safe to purge. For serial tables, this node will propose that time.
    void want_purge(TableId table, WallTime proven);
    WallTime wanted_purge() const { return wanted_purge_; }
    void withdraw_purge() { wanted_purge_ = WallTime{0}; }
    /// Raises tombstones_from() to `floor`, because anti-entropy may now allow purging tombstones up to that time.
    void note_purge_proof(WallTime floor) { tombstones_from_ = std::max(tombstones_from_, floor); }
    /// Returns the earliest time for a new tombstone. An earlier one could be purged before all replicas have it.
    WallTime tombstones_from() const { return tombstones_from_; }
    OwnedTokens owned();
    /// Describes for the operator which data in these tokens exists only on this node, or returns an empty string. Only
    /// the table `id` is considered, or all tables if it is {0}.
    std::string owned_alone(TableId id, const TokenRange& tokens, const StorageEngine& engine);
    /// Returns the table and first token of every partition for which `engine` may hold entries.
    std::vector<std::pair<TableId, Token>> partitions(const StorageEngine& engine) const;
    const LoadedResolver* resolver(const std::string& name) const;
    const std::vector<port::Table>& tables() const { return tables_; }
    /// Returns the ring that currently serves reads (Topology::ring).
    const std::shared_ptr<const Ring>& ring() const { return ring_; }
    const ring::Topology& topology() const { return *topology_; }
    /// Fails unless every replicator that `state` uses can place a table with this replication.
    Result<void> check_placed(const ledger::Agreed& state, const Replication& replication) const;
    const ring::Replicators& replicators() const { return replicators_; }
    /// Returns the replicator of the newest ring, which is the target of any rebalancing.
    const Replicator& replicator() const {
        return replicators_.of(topology_->replicator(topology_->layouts().size() - 1));
    }
    /// Returns this replica's request counts for each partition of the newest ring.
    ring::PartitionLoads& loads() { return loads_; }
    const ring::PartitionLoads& loads() const { return loads_; }
    TableUsage& usage() { return usage_; }
    const TableUsage& usage() const { return usage_; }
    /// Counts a scan that begins with this key as one read of its key group, for the load statistics.
    void count_list(EntryKey first);
    NodeId self() const { return seat_.self; }
    const ring::Seat& seat() const { return seat_; }

private:
    void serve(std::vector<port::Table> tables, std::shared_ptr<const ring::Topology> topology);

    ring::Replicators replicators_;
    std::map<std::string, LoadedResolver> resolvers_;
    ring::Seat seat_;
    std::shared_ptr<const ring::Topology> topology_;
    std::shared_ptr<const Ring> ring_;
    std::vector<port::Table> tables_;  ///< Sorted by name.
    std::vector<ServedTable> served_;  ///< In the order of `tables_`.
    std::map<TableId, std::size_t> by_id_;
    const MissingRanges* missing_;
    bool stands_aside_ = false;
    bool rejects_writes_ = false;
    SerialState serial_;
    WallTime wanted_purge_{0};
    WallTime tombstones_from_{0};
    bool keeps_order_ = false;
    ring::PartitionLoads loads_;
    TableUsage usage_;
};

}  // namespace ashlar::tables
