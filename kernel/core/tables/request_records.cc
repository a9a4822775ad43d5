#include "tables/request_records.h"

#include <algorithm>
#include <cstring>

#include "kit/bytes.h"
#include "kit/checksum.h"
#include "kit/entry.h"
#include "kit/hash.h"

namespace ashlar::tables {
namespace {

constexpr std::size_t record_size = kit::request_record_bytes;
/// During a network partition, each side fills its own list of writes that may have been retried. The merged list has
/// room for this many sides. Otherwise it would drop the oldest records, which are the likeliest to have duplicates.
constexpr std::size_t sides_most = 3;
constexpr std::array<std::size_t, 2> list_most{RequestRecords::latest_most, sides_most* RequestRecords::in_doubt_most};
/// The format byte is followed by the lengths of both lists, and then by the horizon.
constexpr std::size_t counts_at = 1, horizon_at = 3;

RequestRecord first_record(View list) {
    return {kit::load<std::uint64_t>(list.data()), kit::load<std::uint64_t>(list.data() + 8)};
}

RequestRecord last_record(View list) {
    return first_record(list.substr(list.size() - record_size));
}

std::uint64_t record_time_ms(WallTime time) {
    return std::min(static_cast<std::uint64_t>(std::max<std::int64_t>(time.us, 0)) / 1000, RequestRecord::time_max_ms);
}

/// Appends the newest `most` records of both lists, skipping those older than `horizon_ms`. Returns their number.
std::size_t append_union(View a, View b, std::size_t most, std::uint64_t horizon_ms, Bytes& out) {
    const std::size_t begin = out.size();
    // The lists usually differ only in their newest record, so merging stops once one is a prefix of the other.
    while (!a.starts_with(b) && !b.starts_with(a)) {
        const auto order = first_record(a) <=> first_record(b);
        out.append((order >= 0 ? a : b).substr(0, record_size));
        if (order >= 0) a.remove_prefix(record_size);
        if (order <= 0) b.remove_prefix(record_size);
    }
    out.append(a.size() >= b.size() ? a : b);
    View kept = View(out).substr(begin, most * record_size);
    while (!kept.empty() && last_record(kept).time_ms() < horizon_ms) kept.remove_suffix(record_size);
    out.resize(begin + kept.size());
    return kept.size() / record_size;
}

}  // namespace

std::uint64_t fingerprint_of(const RequestId& request, bool remove, View value) {
    const View id(reinterpret_cast<const char*>(request.bytes.data()), request.bytes.size());
    return remove ? kit::hash64(id) : kit::checksum(value, kit::hash64(id));
}

std::uint64_t RequestRecord::hash_of(const Dot& dot) {
    // The multipliers are odd, so that every field affects the highest bits, which are the ones that are kept.
    const std::uint64_t incarnation_and_slice = std::uint64_t{dot.actor.incarnation} << 32 | dot.actor.slice;
    const std::uint64_t actor =
        (dot.actor.node.value * 0xff51afd7ed558ccd + incarnation_and_slice) * 0xc4ceb9fe1a85ec53;
    return (((actor ^ (actor >> 32)) + dot.counter) * 0x9e3779b97f4a7c15) >> (64 - dot_bits);
}

RequestRecords::RequestRecords(View entry) : plain_(kit::without_records(entry)) {
    static_assert(record_bytes == record_size);
    if (plain_.size() == entry.size()) return;
    are_present_ = true;
    horizon_ms_ = kit::load<std::uint64_t>(entry.data() + horizon_at);
    const View both = entry.substr(0, entry.size() - plain_.size()).substr(kit::request_records_head_bytes);
    const std::size_t latest = static_cast<std::uint8_t>(entry[counts_at]) * record_size;
    lists_ = {both.substr(0, latest), both.substr(latest)};
}

bool RequestRecords::is_canonical() const {
    if (!are_present_) return true;
    if (horizon_ms_ > RequestRecord::time_max_ms || (horizon_ms_ == 0 && size() == 0)) return false;
    for (std::size_t i = 0; i < lists_.size(); ++i) {
        View list = lists_[i];
        if (list.empty()) continue;
        if (list.size() > list_most[i] * record_size || last_record(list).time_ms() < horizon_ms_) return false;
        for (; list.size() > record_size; list.remove_prefix(record_size))
            if (first_record(list) <= first_record(list.substr(record_size))) return false;
    }
    return true;
}

bool RequestRecords::has(std::uint64_t fingerprint) const {
    for (View list : lists_)
        for (; !list.empty(); list.remove_prefix(record_size))
            if (first_record(list).fingerprint == fingerprint) return true;
    return false;
}

RequestRecord RequestRecords::operator[](std::size_t index) const {
    const std::size_t at = index * record_size;
    return first_record(at < lists_[0].size() ? lists_[0].substr(at) : lists_[1].substr(at - lists_[0].size()));
}

WallTime RequestRecords::latest_time() const {
    WallTime latest{INT64_MIN};
    for (const View list : lists_)
        if (!list.empty())
            latest.us = std::max(latest.us, static_cast<std::int64_t>(first_record(list).time_ms()) * 1000);
    return latest;
}

Bytes RequestRecords::before(View plain) const {
    return joined_before(RequestRecords(), plain);
}

Bytes RequestRecords::joined_before(const RequestRecords& other, View plain) const {
    if (!are_present_ && !other.are_present_) return Bytes(plain);
    const std::uint64_t horizon_ms = std::max(horizon_ms_, other.horizon_ms_);
    Bytes out;
    out.reserve(kit::request_records_head_bytes + (std::max(size(), other.size()) + 1) * record_size + plain.size());
    out.resize(kit::request_records_head_bytes);
    out[0] = static_cast<char>(kit::entry_format_with_records);
    std::memcpy(out.data() + horizon_at, &horizon_ms, sizeof horizon_ms);
    for (std::size_t i = 0; i < lists_.size(); ++i) {
        const std::size_t count = append_union(lists_[i], other.lists_[i], list_most[i], horizon_ms, out);
        out[counts_at + i] = static_cast<char>(count);
    }
    out.append(plain);
    return out;
}

Bytes RequestRecords::changed_before(const NewRecord* record, WallTime horizon, View plain) const {
    RequestRecords change;
    change.horizon_ms_ = record_time_ms(horizon);
    if (record == nullptr) return joined_before(change, plain);
    const std::size_t list = record->in_doubt && lists_[1].size() < in_doubt_most * record_size ? 1 : 0;
    // The new record must be the newest in its list, even if earlier writers had faster clocks.
    std::uint64_t time_ms = std::max({record_time_ms(record->now), horizon_ms_, change.horizon_ms_});
    if (!lists_[list].empty()) time_ms = std::max(time_ms, first_record(lists_[list]).time_ms() + 1);
    time_ms = std::min(time_ms, RequestRecord::time_max_ms);
    const std::array<std::uint64_t, 2> words{time_ms << RequestRecord::dot_bits | RequestRecord::hash_of(record->dot),
                                             record->fingerprint};
    change.are_present_ = true;
    change.lists_[list] = View(reinterpret_cast<const char*>(words.data()), record_size);
    return joined_before(change, plain);
}

}  // namespace ashlar::tables
