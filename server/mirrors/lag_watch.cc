#include "server/mirrors/lag_watch.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "request/mirror/mirror_rules.h"

namespace ashlar::server {
namespace {

constexpr std::ptrdiff_t lag_reporters = 5;
constexpr Duration lag_round_pause = seconds(2), lag_read_timeout = seconds(5);
constexpr std::uint32_t listed_records_most = 1000;
constexpr std::size_t watched_records_most = 100'000;

/// Returns ":" and the table's ID in hex. The field `target` of the table's progress records ends with this text.
std::string record_id_of(const port::Table& table) {
    Bytes id;
    kit::Writer(id).u32(table.id.value);
    return ":" + kit::hex(id);
}

}  // namespace

LagWatch::LagWatch(const node::Metadata& metadata, const node::Peers& peers, request::InternalReads& reads)
    : catalogue_(metadata.catalogue), guard_(metadata.guard), members_(peers.members), reads_(reads) {}

std::vector<TableLag> LagWatch::lags(const Now& now) const {
    std::vector<TableLag> out;
    if (!has_read_ || !has_mirrors_) return out;
    for (const port::Table& table : catalogue_.tables()) {
        if (table.promoted) continue;
        const std::string prefix = table.name + "/";
        std::vector<ShareProgress> shares;
        for (auto at = records_.lower_bound(prefix); at != records_.end() && at->first.starts_with(prefix); ++at) {
            ShareProgress share = at->second.progress;
            if (share.term != table.mirror_term || !share.target.ends_with(record_id_of(table))) continue;
            if (share.lost_nodes < table.mirror_lost_nodes) share.synced.reset();
            shares.push_back(std::move(share));
        }
        if (shares.empty() && !table.mirror_target) continue;
        out.push_back(lag_of_shares(shares, now.wall, now.steady));
        out.back().table = table.name;
    }
    return out;
}

bool LagWatch::is_reporter() const {
    const auto precedes = [this](const Member& member) {
        return member.node < catalogue_.self() && members_.state(member.node) != PeerState::down;
    };
    return guard_.agreed().member(catalogue_.self()) != nullptr &&
           std::ranges::count_if(catalogue_.ring()->members, precedes) < lag_reporters;
}

Instant LagWatch::due() const {
    if (followed_ != guard_.obeys() || (is_in_round_ && !is_waiting_)) return Instant{0};
    return has_mirrors_ && !is_in_round_ ? next_round_ : port::never;
}

void LagWatch::pump(const port::Turn& turn) {
    pumped_ = turn.now.steady;
    if (std::exchange(followed_, guard_.obeys()) != guard_.obeys())
        has_mirrors_ = std::ranges::any_of(catalogue_.tables(), [](const port::Table& table) {
            return table.mirror_target || table.name == kit::mirror_records_table;
        });
    if (is_waiting_ || (!is_in_round_ && (!has_mirrors_ || turn.now.steady < next_round_))) return;
    tables::ServedTable* table = catalogue_.find(kit::mirror_records_table);
    if (!is_in_round_) {
        is_in_round_ = true;
        unlisted_.emplace();
        for (const auto& [key, record] : records_) unread_.insert(key);
        if (!is_reporter()) {
            end_round();
            has_read_ = false;
            return records_.clear();
        }
    }
    if (table == nullptr) records_.clear();
    if (table == nullptr || (!unlisted_ && unread_.empty())) return end_round();
    read_next(turn, *table);
}

void LagWatch::read_next(const port::Turn& turn, tables::ServedTable& table) {
    const request::InternalRead read{*this,
                                     {},
                                     table,
                                     Level::quorum,
                                     turn.now.steady + lag_read_timeout,
                                     {.both_rings = true, .writes_back = true, .any_key_size = true}};
    is_waiting_ = true;
    if (unlisted_) return reads_.list_keys(turn, read, *std::exchange(unlisted_, std::nullopt), listed_records_most);
    reading_ = std::move(unread_.extract(unread_.begin()).value());
    reads_.read_key(turn, read, reading_);
}

void LagWatch::end_round() {
    is_in_round_ = false;
    has_read_ = true;
    unread_.clear();
    next_round_ = pumped_ + lag_round_pause;
}

void LagWatch::listed(port::Ticket, std::span<const request::ScanPlace> keys, std::optional<request::ScanPlace> next) {
    is_waiting_ = false;
    for (const request::ScanPlace& place : keys)
        if (request::target_of_record(catalogue_, place.key) != nullptr) unread_.insert(place.key);
    if (unread_.size() < watched_records_most) unlisted_ = std::move(next);
}

void LagWatch::found(port::Ticket, const port::ReplyItem& item) {
    is_waiting_ = false;
    auto progress = item.values.empty() ? std::nullopt : parse_progress(item.values.front().value);
    if (!progress) return (void)records_.erase(reading_);
    Record& record = records_[reading_];
    if (record.context == item.context) return;
    progress->seen = pumped_;
    record = {Bytes(item.context), std::move(*progress)};
}

void LagWatch::failed(port::Ticket, const Error&) {
    is_waiting_ = false;
}

}  // namespace ashlar::server
