// The wire layout of the anti-entropy messages. message_fields.h has the other messages. Only codec.cc includes this.
#pragma once

#include "wire/message_fields.h"

namespace ashlar::wire {

inline constexpr std::size_t piece_sum_least = 17;
inline constexpr std::size_t token_sum_bytes = 24;
inline constexpr std::size_t cells_least = 3;
inline constexpr std::size_t group_sum_least = 19;

template <class Io, class P>
void pieces_fields(Io& io, P& pieces) {
    io.list(pieces, 2 * sizeof(Token), pieces_max, [](Io& one, auto& piece) {
        one.word(piece.first);
        one.word(piece.last);
    });
}
template <class Io, class S>
void slices_fields(Io& io, S& keys) {
    io.u8(keys.bits);
    io.list(keys.slices, 1, slices_max, [](Io& one, auto& slice) { one.u32(slice); });
}
template <class Io, class M>
void fields(Io& io, M& m, const HashRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.moment(m.as_of);
    io.moment(m.forget_before);
    io.flag(m.by_token);
    io.flag(m.proof);
    pieces_fields(io, m.pieces);
    io.u8(m.slice_bits);
    slices_fields(io, m.within);
}
template <class Io, class M>
void fields(Io& io, M& m, const HashResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.list(m.pieces, piece_sum_least, pieces_max, [](Io& one, auto& sum) {
        one.word(sum.low);
        one.word(sum.high);
        one.u32(sum.keys);
    });
    io.list(m.tokens, token_sum_bytes, lines_max, [](Io& one, auto& sum) {
        one.word(sum.token);
        one.word(sum.low);
        one.word(sum.high);
    });
    io.word(m.through);
    io.moment(m.forget_before);
    io.flag(m.clear);
    io.moment(m.wall);
    io.u32(m.load_milli);
    io.u8(m.slice_bits);
}
template <class Io, class M>
void fields(Io& io, M& m, const FetchRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.moment(m.as_of);
    io.moment(m.forget_before);
    pieces_fields(io, m.pieces);
    io.flag(m.resume);
    io.word(m.after_token);
    io.bytes(m.after_key);
    io.u32(m.entries_max);
    slices_fields(io, m.only);
    io.speaks(protocol_of_early_writes) ? io.flag(m.may_compress) : io.lacks(m.may_compress);
}
template <class Io, class M>
void fields(Io& io, M& m, const FetchResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    lines_fields(io, m.lines);
    io.flag(m.more);
    io.word(m.through);
    io.bytes(m.through_key);
    io.u32(m.too_large);
    io.u32(m.load_milli);
    if (!io.speaks(protocol_of_early_writes)) return io.lacks(m.compressed);
    io.bytes(m.compressed.block);
    io.u32(m.compressed.decoded_bytes);
}
template <class Io, class M>
void fields(Io& io, M& m, const PushEntries*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.table.value);
    lines_fields(io, m.lines);
}
template <class Io, class M>
void fields(Io& io, M& m, const EntriesAck*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.u32(m.load_milli);
}
template <class Io, class M>
void fields(Io& io, M& m, const SyncResult*) {
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.word(m.tokens.first);
    io.word(m.tokens.last);
    io.span(m.age);
    io.moment(m.forget_before);
    io.flag(m.proven);
}
template <class Io, class C>
void cells_fields(Io& io, C& cells) {
    io.list(cells, cells_least, pieces_max, [](Io& one, auto& run) {
        one.u32(run.table.value);
        one.u32(run.first);
        one.u32(run.last);
    });
}
template <class Io, class M>
void fields(Io& io, M& m, const GroupRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.word(m.token);
    io.moment(m.as_of);
    io.flag(m.by_partition);
    io.word(m.low);
    io.word(m.high);
    cells_fields(io, m.left_out);
}
template <class Io, class M>
void fields(Io& io, M& m, const GroupResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.flag(m.equal);
    io.list(m.sums, group_sum_least, pieces_max, [](Io& one, auto& sum) {
        one.u32(sum.of);
        one.flag(sum.known);
        one.word(sum.low);
        one.word(sum.high);
        one.u32(sum.keys);
    });
    io.u32(m.load_milli);
}
template <class Io, class M>
void fields(Io& io, M& m, const GroupResult*) {
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.word(m.token);
    io.span(m.age);
    io.flag(m.proven);
    cells_fields(io, m.left_out);
}
template <class Io, class M>
void fields(Io& io, M& m, const ClearRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.moment(m.as_of);
    io.flag(m.of_all);
}
template <class Io, class M>
void fields(Io& io, M& m, const ClearResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.moment(m.wall);
    io.list(m.withheld_by, sizeof(NodeId), members_max, [](Io& one, auto& node) { one.word(node.value); });
}

}  // namespace ashlar::wire
