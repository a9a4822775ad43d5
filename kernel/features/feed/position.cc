#include "features/feed/position.h"

#include <algorithm>

#include "kit/bytes.h"
#include "kit/format.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

constexpr std::uint64_t first_position_format = 1100, position_format = 1200;
constexpr std::int32_t shares_most = 65'536;
constexpr std::size_t cursor_bytes_least = 18;
constexpr bool Position::*position_flags[] = {&Position::is_local, &Position::was_unreplicated,
                                              &Position::needs_snapshot, &Position::is_behind,
                                              &Position::snapshot_first};

LogCursor read_cursor(kit::Reader& in, bool is_extended) {
    LogCursor log{NodeId{in.u64()}};
    const std::uint8_t state = in.u8();
    if (state > static_cast<std::uint8_t>(LogCursor::State::repaired)) in.spoil();
    log.state = in.ok() ? static_cast<LogCursor::State>(state) : LogCursor::State::complete;
    log.next = in.u64();
    log.epoch.value = in.varint();
    if (is_extended) {
        log.held = in.varint();
        log.is_bridged = in.u8() != 0;
        if (log.held != 0 && log.next <= log.held) in.spoil();
    }
    if (!log.has_gap()) return log;
    log.gap_end = in.u64();
    log.gap_since.value = in.varint();
    return log;
}

}  // namespace

Bytes encode_position(const Position& position) {
    Bytes bytes;
    kit::Writer out(bytes);
    const bool is_extended =
        std::ranges::any_of(position.logs, [](const LogCursor& log) { return log.held != 0 || log.is_bridged; });
    out.varint(is_extended ? position_format : first_position_format);
    out.u64(position.cluster);
    out.u32(position.table.value);
    out.u64(position.tokens.first);
    out.u64(position.tokens.last);
    unsigned flags = 0, bit = 0;
    for (const auto flag : position_flags) flags |= unsigned{position.*flag} << bit++;
    out.varint(flags | unsigned{position.snapshot.has_value()} << bit);
    out.blob(position.datacentre);
    out.varint(position.epoch.value);
    out.varint(position.lost_logs);
    out.varint(position.logs.size());
    for (const LogCursor& log : position.logs) {
        out.u64(log.node.value);
        out.u8(static_cast<std::uint8_t>(log.state));
        out.u64(log.next);
        out.varint(log.epoch.value);
        if (is_extended) {
            out.varint(log.held);
            out.u8(log.is_bridged ? 1 : 0);
        }
        if (!log.has_gap()) continue;
        out.u64(log.gap_end);
        out.varint(log.gap_since.value);
    }
    if (position.snapshot) {
        out.u64(position.snapshot->after.token);
        out.blob(position.snapshot->after.key);
        out.varint(position.snapshot->began.value);
    }
    out.u64(kit::hash64(bytes));
    return bytes;
}

Result<Position> decode_position(View bytes) {
    const Error damaged = fail(Code::invalid_request,
                               kit::text("the position (", bytes.size(),
                                         " bytes) is damaged: pass a position from this feed unchanged, or omit it to "
                                         "begin again with a snapshot"));
    if (bytes.size() <= sizeof(std::uint64_t)) return damaged;
    const View body = bytes.substr(0, bytes.size() - sizeof(std::uint64_t));
    if (kit::load<std::uint64_t>(body.data() + body.size()) != kit::hash64(body)) return damaged;
    kit::Reader in(body);
    const std::uint64_t format = in.varint();
    if (format > position_format) return kit::newer_format("the position", format, position_format);
    Position out;
    out.cluster = in.u64();
    out.table.value = in.u32();
    out.tokens = {in.u64(), in.u64()};
    std::uint64_t flags = in.varint();
    for (const auto flag : position_flags) out.*flag = (std::exchange(flags, flags >> 1) & 1) != 0;
    out.datacentre = in.blob();
    out.epoch.value = in.varint();
    out.lost_logs = static_cast<std::uint32_t>(std::min<std::uint64_t>(in.varint(), UINT16_MAX));
    for (std::uint64_t logs = in.count(cursor_bytes_least); logs > 0 && in.ok(); --logs) {
        out.logs.push_back(read_cursor(in, format == position_format));
        if (out.logs.size() > 1 && out.logs.end()[-2].node >= out.logs.back().node) in.spoil();
    }
    if (flags == 1) out.snapshot = Snapshot{{in.u64(), Bytes(in.blob())}, Epoch{in.varint()}};
    const bool is_known = format == first_position_format || format == position_format;
    if (!in.done() || !is_known || flags > 1 || out.tokens.last < out.tokens.first) return damaged;
    return out;
}

Result<TokenRange> tokens_of_share(std::int32_t share, std::int32_t shares) {
    if (shares < 1 || shares > shares_most || share < 1 || share > shares)
        return fail(Code::invalid_request, kit::text("there is no share ", share, " of ", shares,
                                                     ": shares count from 1, and there are at most ", shares_most));
    // Computes floor(2^64 * before / shares) by long division in two steps. The end of the last share wraps around to
    // 0.
    const auto border = [divisor = static_cast<std::uint64_t>(shares)](std::int32_t before) {
        const std::uint64_t high = static_cast<std::uint64_t>(before) << 32;
        return (high / divisor << 32) + (high % divisor << 32) / divisor;
    };
    return TokenRange{border(share - 1), border(share) - 1};
}

void narrow(Position& position, const TokenRange& tokens) {
    position.tokens = tokens;
    if (position.snapshot && position.snapshot->after.token < tokens.first)
        position.snapshot->after = {tokens.first, {}};
}

}  // namespace ashlar::feed
