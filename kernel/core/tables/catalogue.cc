#include "tables/catalogue.h"

#include <algorithm>
#include <set>

#include "kit/text.h"
#include "tables/list_preparation.h"

namespace ashlar::tables {
namespace {

WriteRules write_rules_of(const ServedTable& served) {
    return {.is_read_only = served.table->read_only,
            .accepts_blind_puts = served.table->blind_puts,
            .is_last_write_wins = served.resolver.stamps_decide(),
            .numbers_per_key = served.resolver.counts_per_key()};
}

}  // namespace

void Catalogue::replace(const ledger::Agreed& agreed) {
    serial_ = SerialState{has_serial_table(agreed), agreed.epoch(), agreed.owned_since, agreed.purged_before};
    if (agreed.placed.value != 0 && ring_ != nullptr && ring_->epoch == agreed.placed) {
        // Only settings have changed, so the tables are updated in place and requests in flight keep their placements.
        std::ranges::copy(agreed.tables, tables_.begin());
        for (ServedTable& served : served_) served.rules = write_rules_of(served);
        return;
    }
    serve(agreed.tables, topology_of(agreed, replicators_));
}

void Catalogue::replace(std::vector<port::Table> tables, std::shared_ptr<const Ring> ring, std::string replicator) {
    serve(std::move(tables), std::make_shared<const ring::Topology>(std::move(ring), std::move(replicator)));
}

void Catalogue::serve(std::vector<port::Table> tables, std::shared_ptr<const ring::Topology> topology) {
    tables_ = std::move(tables);
    topology_ = std::move(topology);
    ring_ = topology_->ring();
    loads_.follow(topology_->layouts().back());
    std::ranges::sort(tables_, {}, &port::Table::name);
    // The old placements are kept alive meanwhile, so that the new ones can reuse their cached preference lists.
    const std::vector<ServedTable> previous = std::exchange(served_, {});
    by_id_.clear();
    std::vector<std::pair<std::vector<Replication>, std::size_t>> alike;
    ring::Separators separators;
    for (std::size_t i = 0; i < tables_.size(); ++i) {
        const port::Table& table = tables_[i];
        ServedTable served;
        served.table = &table;
        served.position = i;
        served.separator = ring::separator_of(table.group_by);
        if (served.separator) separators[table.id] = *served.separator;
        if (const LoadedResolver* loaded = resolver(table.resolver)) served.resolver = *loaded;
        served.rules = write_rules_of(served);
        std::vector<Replication> replications = replications_of(table, topology_->move());
        const auto same =
            std::ranges::find(alike, replications, &std::pair<std::vector<Replication>, std::size_t>::first);
        if (same != alike.end()) {
            served.placement = served_[same->second].placement;
            served.orders = served_[same->second].orders;
        } else {
            alike.emplace_back(replications, i);
            served.placement =
                std::make_shared<ring::Placement>(topology_, replicators_, std::move(replications), seat_);
            served.orders = std::make_shared<ReplicaOrders>();
        }
        served_.push_back(std::move(served));
        by_id_[table.id] = i;
    }
    loads_.follow(std::move(separators));
}

Result<void> Catalogue::check_placed(const ledger::Agreed& state, const Replication& replication) const {
    if (auto good = replicators_.of(state.replicator).check(replication); !good) return good;
    for (const port::FormerRing& former : state.move.former) {
        if (former.replicator == state.replicator) continue;
        if (auto good = replicators_.of(former.replicator).check(replication); !good)
            return fail(Code::conflict,
                        kit::text("the replicator is changing from ", former.replicator, " to ", state.replicator,
                                  ", and the old replicator cannot place this table: ", good.error().detail,
                                  ". Wait until `ashlar cluster status` shows that rebalancing has finished"));
    }
    return {};
}

ServedTable* Catalogue::find(View name) {
    auto at = std::lower_bound(tables_.begin(), tables_.end(), name,
                               [](const port::Table& table, View wanted) { return View(table.name) < wanted; });
    if (at == tables_.end() || at->name != name) return nullptr;
    return &served_[static_cast<std::size_t>(at - tables_.begin())];
}

bool Catalogue::is_read_here(const ServedTable& table, Token token) const {
    const std::span<const NodeId> owners = table.placement->owners(token);
    return std::ranges::find(owners, seat_.self) != owners.end();
}

bool Catalogue::is_read_here(const std::vector<ledger::Gap>& gaps) {
    for (const ledger::Gap& gap : gaps) {
        std::set<const ring::Placement*> seen;
        for (ServedTable& table : served_) {
            if (!gap.concerns(table.table->id) || !seen.insert(table.placement.get()).second) continue;
            for (const std::uint32_t at : table.placement->partitions_of(seat_.self))
                if (base::holds_any(gap.tokens, ring_->range_of(at)) && is_read_here(table, ring_->claims[at].first))
                    return true;
        }
    }
    return false;
}

bool Catalogue::answers_for(const ServedTable& table, const TokenRange& tokens) const {
    if (!is_read_here(table, tokens.first)) return false;
    return missing_ == nullptr || missing_->complete(table.table->id, tokens);
}

std::vector<NodeId> Catalogue::owners(TableId table, Token token) {
    ServedTable* served = find(table);
    return served == nullptr ? std::vector<NodeId>{} : served->placement->holders(token);
}

WallTime Catalogue::purge_limit(TableId table, WallTime proven) const {
    const auto at = by_id_.find(table);
    const bool is_limited = at != by_id_.end() && served_[at->second].is_serial();
    return is_limited ? std::min(proven, serial_.purged_before) : proven;
}

void Catalogue::want_purge(TableId table, WallTime proven) {
    if (purge_limit(table, proven) < proven) wanted_purge_ = std::max(wanted_purge_, proven);
}

OwnedTokens Catalogue::owned() {
    OwnedTokens out;
    std::map<const ring::Placement*, std::shared_ptr<const base::TokenRanges>> known;
    for (const ServedTable& table : served_) {
        std::shared_ptr<const base::TokenRanges>& tokens = known[table.placement.get()];
        if (tokens == nullptr) {
            base::TokenRanges held;
            for (const std::uint32_t at : table.placement->partitions_of(seat_.self))
                if (std::ranges::count(table.placement->holders(ring_->claims[at].first, true), seat_.self) != 0)
                    base::add(held, ring_->range_of(at));
            tokens = std::make_shared<const base::TokenRanges>(std::move(held));
        }
        out[table.table->id] = tokens;
    }
    return out;
}

std::string Catalogue::owned_alone(TableId id, const TokenRange& tokens, const StorageEngine& engine) {
    if (ring_->members.size() < 2 && (id == TableId{} || by_id_.contains(id))) return "its data";
    for (const ServedTable& table : served_) {
        if ((id != TableId{} && id != table.table->id) || !engine.may_hold(table.table->id)) continue;
        for (std::size_t at = 0; at < ring_->claims.size(); ++at) {
            const TokenRange part = ring_->range_of(at);
            if (part.last < tokens.first || tokens.last < part.first) continue;
            const std::vector<NodeId> holders = table.placement->holders(part.first);
            if (holders.size() < 2 && std::ranges::count(holders, seat_.self) != 0)
                return "table " + table.table->name + ", which has data on this node";
        }
    }
    return {};
}

std::vector<std::pair<TableId, Token>> Catalogue::partitions(const StorageEngine& engine) const {
    std::vector<std::pair<TableId, Token>> out;
    for (const port::Table& table : tables_)
        if (engine.may_hold(table.id))
            for (const Claim& claim : ring_->claims) out.emplace_back(table.id, claim.first);
    return out;
}

ServedTable* Catalogue::find(TableId id) {
    auto at = by_id_.find(id);
    return at == by_id_.end() ? nullptr : &served_[at->second];
}

void Catalogue::count_list(EntryKey first) {
    const ServedTable* table = find(first.table);
    const View group = table == nullptr ? View() : ring::group_of(first.key, table->separator);
    if (!group.empty()) first.key = group;
    loads_.read(first);
}

const LoadedResolver* Catalogue::resolver(const std::string& name) const {
    auto at = resolvers_.find(name);
    return at == resolvers_.end() ? nullptr : &at->second;
}

}  // namespace ashlar::tables
