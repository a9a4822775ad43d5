#include "server/quota/usage_exchange.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "wire/codec.h"

namespace ashlar::server {
namespace {

constexpr Duration exchange_pause = seconds(1);
/// The minimum pause between urgent reports, which grows with the number of tables.
constexpr Duration urgent_pause = milliseconds(50), urgent_pause_per_table{500};
/// After this time without a message, a node drops a child's report, or stops waiting for its parent.
constexpr Duration silence_most = seconds(5);
/// The cap on a child's reported figures, which keeps their sums from overflowing.
constexpr std::uint64_t reported_most = std::uint64_t{1} << 52;

}  // namespace

std::optional<NodeId> parent_among(std::span<const NodeId> nodes, NodeId self) {
    const auto position = static_cast<std::size_t>(std::ranges::lower_bound(nodes, self) - nodes.begin());
    return position == 0 ? std::nullopt : std::optional(nodes[(position - 1) / children_most]);
}

std::uint64_t usage_of(const MeasuredTable& sum) {
    if (sum.coverage <= whole_ring) return sum.bytes;
    const double copies = static_cast<double>(sum.coverage) / static_cast<double>(whole_ring);
    return static_cast<std::uint64_t>(static_cast<double>(sum.bytes) / copies);
}

UsageExchange::UsageExchange(const node::Environment& environment, const node::Metadata& metadata,
                             const node::Peers& peers, const node::Storage& storage, const node::Controls& controls)
    : catalogue_(metadata.catalogue),
      guard_(metadata.guard),
      peers_(peers),
      log_(environment.log),
      local_(metadata, storage, controls, [this] { is_urgent_ = true; }) {}

void UsageExchange::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    if (const auto* totals = wire::get_if<UsageTotals>(message); totals != nullptr && from == parent_) {
        parent_heard_ = turn.now.steady;
        adopt(turn, *totals);
    }
    const auto* report = wire::get_if<UsageReport>(message);
    if (report == nullptr || !local_.any() || guard_.agreed().member(from) == nullptr) return;
    const bool is_new = !children_.contains(from);
    Child& child = children_[from] = Child{{}, turn.now.steady};
    for (const MeasuredTable& table : report->tables)
        if (local_.has(table.table) && std::max(table.bytes, table.coverage) <= reported_most)
            child.tables.push_back(table);
    is_urgent_ = is_urgent_ || is_new || report->urgent;
}

void UsageExchange::pump(const port::Turn& turn) {
    if (std::exchange(followed_, guard_.obeys()) != guard_.obeys()) local_.follow(turn.now.steady);
    if (!local_.any()) {
        children_.clear();
        return placed_at_.reset();
    }
    local_.pump(turn);
    if (exchange_due() <= turn.now.steady) exchange(turn);
}

Instant UsageExchange::due() const {
    if (followed_ != guard_.obeys()) return Instant{0};
    return local_.any() ? std::min(local_.due(), exchange_due()) : port::never;
}

Instant UsageExchange::exchange_due() const {
    const Duration for_tables{urgent_pause_per_table.us * static_cast<std::int64_t>(tables_exchanged_)};
    return exchanged_at_ + (is_urgent_ ? std::min(urgent_pause + for_tables, exchange_pause) : exchange_pause);
}

void UsageExchange::exchange(const port::Turn& turn) {
    const Instant now = exchanged_at_ = turn.now.steady;
    std::erase_if(children_, [now](const auto& child) { return child.second.heard + silence_most <= now; });
    choose_parent(now);
    const std::vector<MeasuredTable> sums = subtree_sums();
    tables_exchanged_ = sums.size();
    const bool is_urgent = std::exchange(is_urgent_, false);
    if (parent_) send(turn, *parent_, UsageReport{sums, is_urgent});
    if (!parent_ || parent_heard_ + silence_most <= now) decide(turn, sums);
}

void UsageExchange::choose_parent(Instant now) {
    std::vector<NodeId> up;
    for (const Member& member : catalogue_.ring()->members)
        if (peers_.members.state(member.node) != PeerState::down) up.push_back(member.node);
    std::ranges::sort(up);
    const std::optional<NodeId> parent = parent_among(up, catalogue_.self());
    if (placed_at_ && parent == parent_) return;
    parent_ = parent;
    placed_at_ = parent_heard_ = now;
}

std::vector<MeasuredTable> UsageExchange::subtree_sums() const {
    std::map<TableId, MeasuredTable> sums;
    const auto add = [&sums](const std::vector<MeasuredTable>& tables) {
        for (const MeasuredTable& table : tables) {
            MeasuredTable& sum = sums[table.table];
            sum = {table.table, sum.bytes + table.bytes, sum.coverage + table.coverage};
        }
    };
    add(local_.measured());
    for (const auto& [node, child] : children_) add(child.tables);
    std::vector<MeasuredTable> out;
    for (const auto& [table, sum] : sums) out.push_back(sum);
    return out;
}

/// On the root of the tree, computes each table's cluster-wide usage from the sums of all nodes.
void UsageExchange::decide(const port::Turn& turn, const std::vector<MeasuredTable>& sums) {
    // Sums that cover only part of the ring could make a full table look empty. A node that has just become the root
    // therefore ignores such sums until its children have had time to report.
    const bool is_established = *placed_at_ + silence_most <= turn.now.steady;
    UsageTotals totals;
    for (const MeasuredTable& sum : sums)
        if (sum.coverage >= whole_ring || (is_established && sum.coverage != 0))
            totals.tables.push_back({sum.table, usage_of(sum)});
    adopt(turn, totals);
    for (const port::Table& table : catalogue_.tables()) {
        if (!catalogue_.usage().is_full(table)) continue;
        const auto warning = warnings_.say(table.name,
                                           kit::text("table '", table.name, "' has reached its quota of ",
                                                     table.quota_bytes, " bytes, so writes that add data are rejected"),
                                           turn.now.steady);
        if (warning) log_.write_fields(LogLevel::warn, *warning, {{"table", table.name}});
    }
}

void UsageExchange::adopt(const port::Turn& turn, const UsageTotals& totals) {
    for (const wire::TableBytes& total : totals.tables)
        if (local_.has(total.table)) catalogue_.usage().set(total.table, total.bytes);
    const wire::Message message = totals;
    // Forward the totals only to children with a higher ID than ours, so that the totals cannot travel in a cycle.
    for (auto child = children_.upper_bound(catalogue_.self()); child != children_.end(); ++child)
        send(turn, child->first, message);
}

/// Sends without acknowledgement, because the next exchange supersedes a lost message.
void UsageExchange::send(const port::Turn& turn, NodeId to, const wire::Message& message) const {
    if (peers_.members.entry(to) == nullptr) return;
    (void)peers_.send(turn, to, message, port::Channel::background);
}

}  // namespace ashlar::server
