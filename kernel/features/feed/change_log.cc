#include "features/feed/change_log.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "kit/bytes.h"
#include "kit/checksum.h"
#include "kit/invariant.h"

namespace ashlar::feed {
namespace {

/// A record is its token, its time and the length of its key, followed by the key.
constexpr std::size_t record_time_at = 8, record_length_at = 16, record_head_bytes = 20;
/// A log starts at a random number below 2^62 and skips under 2^40 per restart, which allows millions of restarts.
constexpr int first_shift = 2, jump_shift = 24;

}  // namespace

ChangeLog::ChangeLog(std::uint64_t random, Epoch unrecorded_through) {
    const std::uint64_t first = (random >> first_shift) + 1;
    state_.unrecorded_through = unrecorded_through;
    state_.runs.push_back({first, first});
}

ChangeLog::ChangeLog(std::uint64_t random, State saved) : state_(std::move(saved)) {
    const std::uint64_t first = end() + (random >> jump_shift) + 1;
    state_.runs.push_back({first, first});
    for (const Segment& segment : state_.segments) bytes_ += segment.bytes;
}

std::size_t ChangeLog::append(Token token, WallTime now, View key) {
    if (state_.segments.empty() || state_.segments.back().is_closed)
        state_.segments.push_back({.first = end(), .data = std::make_shared<Bytes>()});
    Segment& segment = state_.segments.back();
    const auto length = static_cast<std::uint32_t>(key.size());
    char head[record_head_bytes];
    std::memcpy(head, &token, sizeof token);
    std::memcpy(head + record_time_at, &now.us, sizeof now.us);
    std::memcpy(head + record_length_at, &length, sizeof length);
    segment.data->append(head, sizeof head).append(key);
    segment.bytes = segment.data->size();
    segment.newest = now;
    ++segment.records;
    ++state_.runs.back().end;
    bytes_ += sizeof head + length;
    return sizeof head + length;
}

std::uint64_t ChangeLog::open_bytes() const {
    return state_.segments.empty() || state_.segments.back().is_closed ? 0 : state_.segments.back().bytes;
}

void ChangeLog::close_segment() {
    if (open_bytes() == 0) return;
    Segment& segment = state_.segments.back();
    segment.checksum = kit::checksum(*segment.data);
    segment.is_closed = true;
}

Segment ChangeLog::drop_oldest() {
    kit::invariant(!state_.segments.empty(), "only a change log with records drops some");
    Segment dropped = std::move(state_.segments.front());
    state_.segments.pop_front();
    while (state_.runs.front().end < dropped.end()) state_.runs.pop_front();
    state_.runs.front().first = dropped.end();
    state_.has_dropped = true;
    bytes_ -= dropped.bytes;
    return dropped;
}

bool ChangeLog::fits(std::uint64_t cursor) const {
    const auto run = std::ranges::lower_bound(state_.runs, cursor, {}, &Run::end);
    return run != state_.runs.end() && run->first <= cursor;
}

std::optional<std::uint64_t> ChangeLog::complete_after(Epoch epoch) const {
    if (state_.has_dropped || epoch < state_.unrecorded_through) return std::nullopt;
    return state_.runs.front().first;
}

Segment* ChangeLog::segment_at(std::uint64_t cursor) {
    const auto found = std::ranges::upper_bound(state_.segments, cursor, {}, &Segment::end);
    return found == state_.segments.end() ? nullptr : &*found;
}

void read_records(const Segment& segment, const TokenRange& tokens, WallTime now, std::size_t limit, LogResponse& out) {
    View rest = *segment.data;
    for (std::uint64_t number = segment.first; number < segment.end() && out.records.size() < limit; ++number) {
        const char* head = rest.data();
        const bool has_head = rest.size() >= record_head_bytes;
        const std::size_t length = has_head ? kit::load<std::uint32_t>(head + record_length_at) : 0;
        kit::invariant(record_head_bytes + length <= rest.size(), "a segment holds as many records as it counts");
        rest.remove_prefix(record_head_bytes + length);
        if (number < out.next) continue;
        out.next = number + 1;
        out.next_age.us = std::max<std::int64_t>(now.us - kit::load<std::int64_t>(head + record_time_at), 0);
        if (tokens.holds(kit::load<Token>(head)))
            out.records.push_back({number, out.next_age, View(head + record_head_bytes, length)});
    }
}

}  // namespace ashlar::feed
