// The tables that are served, each with its resolver and its placement. Rebuilt when tables or ring change. Loop only.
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
#include "tables/deduplicating_resolver.h"
#include "tables/missing_ranges.h"
#include "tables/replica_orders.h"
#include "tables/table_usage.h"

namespace ashlar::tables {

struct LoadedResolver {
    std::shared_ptr<const DeduplicatingResolver> resolver;
    std::uint64_t capabilities = 0;
    std::uint32_t tag = 0;
    bool stamps_decide() const { return (capabilities & merges_blind_writes) != 0; }
    bool has_operations() const { return (capabilities & applies_operations) != 0; }
    bool takes_touches() const { return (capabilities & prefers_later_expiry) != 0; }
};

struct ServedTable {
    const port::Table* table = nullptr;
    std::size_t position = 0;  ///< among the tables of the agreed state
    LoadedResolver resolver;
    ring::Separator separator;
    // Shared by all tables with the same replication.
    std::shared_ptr<ring::Placement> placement;
    std::shared_ptr<ReplicaOrders> orders;
    bool is_serial() const { return table->is_serial(); }
};

/// What serial tables need of the agreed state (ledger/agreed.h).
struct SerialState {
    bool any = false;
    Epoch term;  ///< every epoch begins a new one
    Epoch owned_since;
    WallTime purged_before{0};
};

class Catalogue {
public:
    /// `missing`: ranges this node cannot answer for; nullptr: it answers for all it owns.
    Catalogue(ring::Replicators replicators, std::map<std::string, LoadedResolver> resolvers, ring::Seat seat,
              const MissingRanges* missing = nullptr)
        : replicators_(std::move(replicators)),
          resolvers_(std::move(resolvers)),
          seat_(std::move(seat)),
          missing_(missing) {}

    void replace(const ledger::Agreed& agreed);
    /// Nothing moves.
    void replace(std::vector<port::Table> tables, std::shared_ptr<const Ring> ring, std::string replicator = {});
    /// nullptr: no such table. Valid until replace().
    ServedTable* find(View name);
    ServedTable* find(TableId id);
    /// Returns a table that the caller has already found in this turn, or that it took from tables().
    [[gnu::always_inline]] ServedTable& at(TableId id, kit::SourceLine where = kit::SourceLine::here()) {
        return kit::existing(find(id), "a table is not used after it was dropped", where);
    }
    /// Whether reads are asked of this node. Then it holds every version that its present actor has named there: it
    /// begins another actor whenever more reads are asked of it (tables/ownership_change.h).
    bool is_read_here(const ServedTable& table, Token token) const;
    /// The same of any of these tokens, in the tables named.
    bool is_read_here(const std::vector<ledger::Gap>& gaps);
    /// Whether reads of these tokens are asked of this node and it lacks nothing of them. Only then do its responses
    /// count towards R. All of `tokens` must have the same owners. Ask before a read begins: the answer holds for this
    /// moment.
    bool answers_for(const ServedTable& table, const TokenRange& tokens) const;
    /// Others may hold hints for this node, which has just returned: its answers count only where others do not
    /// suffice.
    bool stands_aside() const { return stands_aside_; }
    void stand_aside(bool aside) { stands_aside_ = aside; }
    /// Whether the partitioner says keeps_key_order.
    bool keeps_order() const { return keeps_order_; }
    void keep_order(bool keeps) { keeps_order_ = keeps; }
    /// Who holds the token or will (Placement::holders): the owners in preference order, then those that its data moves
    /// to; empty: no such table.
    std::vector<NodeId> owners(TableId table, Token token);
    /// Whether the node is a member of the ring, and not given up for dead. Before the first ring any node may become
    /// one.
    bool may_own(NodeId node) const {
        return ring_->claims.empty() ||
               (ring_->member(node) != nullptr && !std::ranges::binary_search(topology_->move().dead, node));
    }
    /// The first token of the partition that holds `token`.
    Token partition_of(Token token) const {
        return ring_->claims.empty() ? Token{0} : ring_->claims[ring_->partition_of(token)].first;
    }
    /// The epoch that a request for these tokens must agree on (Topology::term).
    Epoch term(const TokenRange& tokens) const { return topology_->term(tokens); }
    const SerialState& serial() const { return serial_; }
    /// How far tombstones of the table may be purged, if no more than `proven` is permitted. Those of a serial table go
    /// only as far as the members have agreed.
    WallTime purge_limit(TableId table, WallTime proven) const;
    /// Tombstones wait that could go up to then: for a serial table this node will propose that.
    void want_purge(TableId table, WallTime proven);
    WallTime wanted_purge() const { return wanted_purge_; }
    void withdraw_purge() { wanted_purge_ = WallTime{0}; }
    /// This node took part in a proof that may permit a purge up to this time.
    void note_purge_proof(WallTime floor) { tombstones_from_ = std::max(tombstones_from_, floor); }
    /// A new tombstone with an earlier time could be purged before all owners have it.
    WallTime tombstones_from() const { return tombstones_from_; }
    OwnedTokens owned();
    /// What only this node owns of these tokens, as words for the operator; empty: all that `engine` holds there has
    /// another owner.
    std::string owned_alone(const TokenRange& tokens, const StorageEngine& engine);
    /// All partitions, as table and first token, of which `engine` may hold entries.
    std::vector<std::pair<TableId, Token>> partitions(const StorageEngine& engine) const;
    const LoadedResolver* resolver(const std::string& name) const;
    const std::vector<port::Table>& tables() const { return tables_; }
    /// The ring that is read now (Topology::ring).
    const std::shared_ptr<const Ring>& ring() const { return ring_; }
    const ring::Topology& topology() const { return *topology_; }
    /// Whether keys of a table with this replication have a place in every ring that `state` knows; fails in words.
    Result<void> check_placed(const ledger::Agreed& state, const Replication& replication) const;
    const ring::Replicators& replicators() const { return replicators_; }
    /// Of the wanted ring.
    const Replicator& replicator() const {
        return replicators_.of(topology_->replicator(topology_->layouts().size() - 1));
    }
    /// What the partitions of the wanted ring cost this node as a replica.
    ring::PartitionLoads& loads() { return loads_; }
    const ring::PartitionLoads& loads() const { return loads_; }
    TableUsage& usage() { return usage_; }
    const TableUsage& usage() const { return usage_; }
    /// This node has read a list that begins with this key: a request for its group.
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
    std::vector<port::Table> tables_;  ///< sorted by name
    std::vector<ServedTable> served_;  ///< in the same order
    std::map<TableId, std::size_t> by_id_;
    const MissingRanges* missing_;
    bool stands_aside_ = false;
    SerialState serial_;
    WallTime wanted_purge_{0};
    WallTime tombstones_from_{0};
    bool keeps_order_ = false;
    ring::PartitionLoads loads_;
    TableUsage usage_;
};

}  // namespace ashlar::tables
