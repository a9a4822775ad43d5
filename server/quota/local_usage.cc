#include "server/quota/local_usage.h"

#include <algorithm>
#include <utility>

namespace ashlar::server {
namespace {

/// The intervals between comparisons of the written bytes with the quotas, on a busy node and on an idle one.
constexpr Duration look_pause_least = milliseconds(20), look_pause_most = milliseconds(500);
constexpr Duration routine_pause = seconds(1);
/// The pause after a slow measurement is `rest_factor` times its duration, but at most `rest_most`.
constexpr std::int64_t rest_factor = 4;
constexpr Duration rest_most = seconds(30);
/// Even a table that seems unchanged is measured this often, for example in case the clock was set back.
constexpr Duration measurement_age_most = seconds(60);
/// The limit on range scans in one step of a measurement, so that anti-entropy and other tables do not wait long.
constexpr std::size_t scans_per_step = 32;
/// Limits the measurement steps in one turn of the event loop, because steps without a scan run on the loop itself.
constexpr std::size_t steps_per_turn = 16;

/// Returns the share of the ring that `tokens` cover, in units of 1 / whole_ring. The bounds are rounded so that the
/// results for adjacent ranges add up without a rounding error.
std::uint64_t coverage_of(const base::TokenRanges& tokens) {
    std::uint64_t sum = 0;
    for (const TokenRange& range : tokens)
        sum += (range.last == ~Token{0} ? whole_ring : (range.last + 1) >> 32) - (range.first >> 32);
    return sum;
}

}  // namespace

LocalUsage::LocalUsage(const node::Metadata& metadata, const node::Storage& storage, const node::Controls& controls,
                       std::function<void()> notify)
    : catalogue_(metadata.catalogue),
      missing_(storage.missing),
      forest_(controls.forest),
      hashes_(controls.range_hashes),
      notify_(std::move(notify)) {}

void LocalUsage::follow(Instant now) {
    std::erase_if(tables_, [this](const auto& one) {
        const tables::ServedTable* served = catalogue_.find(one.first);
        if (served != nullptr && served->table->quota_bytes != 0) return false;
        catalogue_.usage().forget(one.first);
        return true;
    });
    bool needs_ranges = false;
    for (const port::Table& table : catalogue_.tables())
        if (table.quota_bytes != 0 && tables_.try_emplace(table.id).second) needs_ranges = true;
    if (tables_.empty()) return hashes_.hurry(false);
    looked_at_ = Instant{now.us - look_pause_most.us};
    if (std::exchange(ring_epoch_, catalogue_.ring()->epoch) == catalogue_.ring()->epoch && !needs_ranges) return;
    const tables::OwnedTokens owned = catalogue_.owned();
    for (auto& [id, table] : tables_) {
        if (table.owned != nullptr && *table.owned == *owned.at(id)) continue;
        table.owned = owned.at(id);
        table.not_after = Instant{0};
        // Abandon the measurement, because data that has moved to other nodes may be deleted before it is measured.
        table.running.reset();
        std::erase(queue_, id);
    }
}

std::vector<MeasuredTable> LocalUsage::measured() const {
    std::vector<MeasuredTable> out;
    for (const auto& [id, table] : tables_)
        if (table.latest) out.push_back(*table.latest);
    return out;
}

Instant LocalUsage::due() const {
    if (tables_.empty()) return port::never;
    return is_asking_ || queue_.empty() ? looked_at_ + look_pause_most : Instant{0};
}

void LocalUsage::pump(const port::Turn& turn) {
    if (tables_.empty()) return;
    if (looked_at_ + look_pause_least <= turn.now.steady) begin_due_measurements(turn);
    for (std::size_t steps = 0; steps < steps_per_turn && !is_asking_ && !queue_.empty(); ++steps) {
        const auto next = tables_.find(queue_.front());
        queue_.pop_front();
        if (next != tables_.end() && next->second.running != nullptr) step(turn, next->first, next->second);
    }
}

/// Begins the measurements that are due.
void LocalUsage::begin_due_measurements(const port::Turn& turn) {
    const Instant now = looked_at_ = turn.now.steady;
    bool hurries = false;
    for (auto& [id, table] : tables_) {
        const std::uint64_t written = forest_.tree(id).written_bytes() - table.written_bytes;
        if (!table.is_urgent && written != 0 && may_reach_quota(id, table, written)) {
            table.is_urgent = true;
            if (std::erase(queue_, id) != 0) queue_.push_front(id);
        }
        hurries = hurries || table.is_urgent;
        const bool may_have_changed = written != 0 || table.expires <= turn.now.wall || table.not_after <= now;
        if (table.running == nullptr && (table.is_urgent || (may_have_changed && table.not_before <= now)))
            begin(now, id, table);
    }
    hashes_.hurry(hurries);
}

/// Whether the recent writes could have used half of the remaining quota, assuming that the rest of the ring has
/// received writes at the same rate as this node's part.
bool LocalUsage::may_reach_quota(TableId id, const Table& table, std::uint64_t written_bytes) const {
    const std::uint64_t quota = catalogue_.at(id).table->quota_bytes;
    const std::uint64_t used = catalogue_.usage().of(id).value_or(quota - quota / 8);
    if (used >= quota) return false;
    const std::uint64_t coverage = table.latest && table.latest->coverage != 0 ? table.latest->coverage : whole_ring;
    return written_bytes >= (quota - used) / 2 / (whole_ring / coverage);
}

void LocalUsage::begin(Instant now, TableId id, Table& table) {
    table.running = std::make_shared<Measurement>();
    Measurement& measurement = *table.running;
    measurement.began = now;
    measurement.written_bytes = forest_.tree(id).written_bytes();
    measurement.tokens = *table.owned;
    for (const ledger::Gap& gap : missing_.gaps())
        if (gap.concerns(id)) measurement.tokens = base::without(measurement.tokens, gap.tokens);
    measurement.is_partial = measurement.tokens != *table.owned;
    table.is_urgent ? queue_.push_front(id) : queue_.push_back(id);
}

/// Runs the next step of a table's size measurement. The first step only waits until the Merkle tree includes the
/// latest writes. Each later step scans some of the token ranges whose size the tree does not record.
void LocalUsage::step(const port::Turn& turn, TableId id, const Table& table) {
    std::vector<TokenRange> pieces;
    if (auto& size = table.running->size) {
        const auto first =
            size->unknown.end() - static_cast<std::ptrdiff_t>(std::min(size->unknown.size(), scans_per_step));
        pieces.assign(first, size->unknown.end());
        size->unknown.erase(first, size->unknown.end());
    }
    is_asking_ = true;
    hashes_.ask(turn, {id, Keep{turn.now.wall, WallTime{0}}, false, pieces, {}, scans_per_step},
                [this, id, pieces, measurement = table.running](const port::Turn& later,
                                                                const Result<repair::HashReport>& report) {
                    is_asking_ = false;
                    const auto found = tables_.find(id);
                    if (found == tables_.end() || found->second.running != measurement) return;
                    record_step(later, id, *measurement, pieces, report);
                    if (measurement->size->unknown.empty()) return conclude(later.now.steady, id, found->second);
                    found->second.is_urgent ? queue_.push_front(id) : queue_.push_back(id);
                });
}

void LocalUsage::record_step(const port::Turn& turn, TableId id, Measurement& measurement,
                             const std::vector<TokenRange>& pieces, const Result<repair::HashReport>& report) {
    if (!measurement.size) {
        measurement.size.emplace();
        for (const TokenRange& range : measurement.tokens)
            forest_.tree(id).add_size(range, turn.now.wall, *measurement.size);
    }
    repair::BucketTree::Size& size = *measurement.size;
    measurement.is_partial = measurement.is_partial || !report;
    for (std::size_t i = 0; i < pieces.size(); ++i) {
        if (!report) {
            // This node cannot read the range, so leave it out of the measurement. The other replicas still report it.
            base::take_away(measurement.tokens, pieces[i]);
        } else if (std::ranges::count(report->unknown, i) != 0) {
            size.unknown.push_back(pieces[i]);
        } else {
            size.bytes += report->pieces[i].bytes;
            size.expires = std::min(size.expires, report->pieces[i].expires);
        }
    }
}

void LocalUsage::conclude(Instant now, TableId id, Table& table) {
    const std::shared_ptr<const Measurement> done = std::exchange(table.running, nullptr);
    const bool is_news = std::exchange(table.is_urgent, false) || !table.latest;
    table.latest = MeasuredTable{id, done->size->bytes, coverage_of(done->tokens)};
    table.written_bytes = done->written_bytes;
    table.expires = done->size->expires;
    const Duration rest = std::min(Duration{(now - done->began).us * rest_factor}, rest_most);
    table.not_before = std::max(done->began + routine_pause, now + rest);
    table.not_after = done->is_partial ? now : now + measurement_age_most;
    if (is_news) notify_();
}

}  // namespace ashlar::server
