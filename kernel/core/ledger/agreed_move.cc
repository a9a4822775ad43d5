// The encoding of a rebalancing is described in docs/internals/disk.md, section "Cluster metadata".
#include <algorithm>
#include <functional>

#include "ledger/agreed_move.h"
#include "ledger/compact_ring.h"
#include "ledger/fields.h"

namespace ashlar::ledger {
namespace {

constexpr std::uint8_t flag_paused = 1;
constexpr std::uint8_t flag_leaving = 2;

bool spans_hold(const port::RingMove& move, Epoch epoch) {
    if (move.spans.empty() || move.spans.front().first != 0) return false;
    for (std::size_t i = 0; i < move.spans.size(); ++i) {
        const port::RingSpan& span = move.spans[i];
        if (i != 0) {
            port::RingSpan same = move.spans[i - 1];
            if (same.first >= span.first) return false;
            same.first = span.first;
            if (same == span) return false;  // Adjacent ranges in the same stage must have been merged.
        }
        const bool changes = span.stage != port::MoveStage::stable;
        if (span.layout > move.former.size() || (changes && span.layout == move.former.size())) return false;
        const bool overtaken = span.towards != port::RingSpan::wanted;
        if (overtaken && (!changes || span.towards <= span.layout || span.towards >= move.former.size())) return false;
        if (span.term.value == 0 || span.term > epoch) return false;
    }
    return true;
}

}  // namespace

bool is_overtaken(const port::RingMove& move) {
    constexpr std::size_t former_max_in_format_200 = 3;
    return move.former.size() > former_max_in_format_200 ||
           std::ranges::any_of(move.spans,
                               [](const port::RingSpan& span) { return span.towards != port::RingSpan::wanted; });
}

void put_move(kit::Writer& out, const Ring& wanted, const port::RingMove& move, bool overtaken, bool as_differences) {
    put_compact_ring(out, wanted);
    out.varint(move.former.size());
    for (const port::FormerRing& former : move.former) {
        put_compact_ring(out, former.ring, as_differences ? &wanted : nullptr);
        out.varint(former.replication.size());
        for (const auto& [table, replication] : former.replication) {
            out.varint(table.value);
            put_replication(out, replication);
        }
    }
    out.varint(move.spans.size());
    for (const port::RingSpan& span : move.spans) {
        out.u64(span.first);
        out.varint(span.layout);
        out.u8(static_cast<std::uint8_t>(span.stage));
        out.varint(span.term.value);
        if (overtaken) out.varint(move.next_of(span));
    }
    put_nodes(out, move.dead);
    out.u8((move.paused ? flag_paused : 0) | (move.leaving.empty() ? 0 : flag_leaving));
    out.u64(move.plan);
    if (move.leaving.empty()) return;
    out.varint(move.leaving.size());
    for (const Member& member : move.leaving) put_member(out, member);
}

void read_move(kit::Reader& in, Ring& wanted, port::RingMove& move, bool overtaken) {
    wanted = read_compact_ring(in);
    const std::uint64_t formers = in.count(8);
    // A ring encoded as differences takes few bytes but much memory, so the number of rings is checked first.
    if (formers > port::RingMove::former_max) in.spoil();
    for (std::uint64_t n = formers; n > 0 && in.ok(); --n) {
        port::FormerRing& former = move.former.emplace_back();
        former.ring = read_compact_ring(in, &wanted);
        former.replication = take_list(in, 3, [](kit::Reader& one) {
            return std::pair{TableId{take_u32(one)}, take_replication(one)};
        });
    }
    for (std::uint64_t n = in.count(11); n > 0 && in.ok(); --n) {
        port::RingSpan& span = move.spans.emplace_back();
        span.first = in.u64();
        span.layout = take_u32(in);
        const std::uint8_t stage = in.u8();
        if (stage > static_cast<std::uint8_t>(port::MoveStage::switched)) in.spoil();
        span.stage = static_cast<port::MoveStage>(stage);
        span.term.value = in.varint();
        if (!overtaken) continue;
        if (const std::uint32_t next = take_u32(in); next != move.former.size()) span.towards = next;
    }
    move.dead = take_nodes(in);
    const std::uint8_t flags = in.u8();
    move.paused = (flags & flag_paused) != 0;
    move.plan = in.u64();
    if ((flags & flag_leaving) != 0) move.leaving = take_list(in, 11, take_member);
}

bool move_holds(const Ring& wanted, const port::RingMove& move) {
    if (move.former.empty() || move.former.size() > port::RingMove::former_max) return false;
    const auto less = [](const auto& a, const auto& b) { return a.first < b.first; };
    for (const port::FormerRing& former : move.former) {
        if (former.ring.epoch.value == 0 || former.ring.epoch >= wanted.epoch) return false;
        if (!rising(former.replication, less)) return false;
    }
    return rising(move.dead, std::less<>()) &&
           rising(move.leaving, [](const Member& a, const Member& b) { return a.node < b.node; }) &&
           spans_hold(move, wanted.epoch);
}

}  // namespace ashlar::ledger
