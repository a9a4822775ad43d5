// How the fields of a message are described, and the fields that several messages share.
//
// Each message has one function `fields(io, message, const M*)` in its own namespace, which lists the fields in the
// order of their bytes. It serves for writing, counting and reading (field_io.h), and its last argument only selects
// the overload. A list states the fewest bytes that an element takes, and the most elements that are accepted.
#pragma once

#include "wire/codec.h"
#include "wire/field_io.h"

namespace ashlar::wire {

template <class Io, class Key>
void key_fields(Io& io, Key& key) {
    io.word(key.token);
    io.u32(key.table.value);
    io.bytes(key.key);
}
template <class Io, class F>
[[gnu::always_inline]] inline void fault_fields(Io& io, F& fault) {
    io.u8(fault.code);
    io.bytes(fault.detail);
    if (fault.none() || !io.speaks(protocol_of_reasons)) return io.lacks(fault.reason);
    io.choice(fault.reason, Reason::touch_unsupported);
}
template <class Io, class W>
void waited_fields(Io& io, W& waited) {
    io.choice(waited.longest.cause, WaitCause::unknown);
    if (waited.longest.cause == WaitCause::none) return io.lacks(waited);
    io.number(waited.longest.node.value);
    io.number(waited.longest.from.value);
    io.span(waited.longest.time);
    io.span(waited.total);
}
template <class Io, class L>
void nodes_fields(Io& io, L& nodes) {
    io.list(nodes, sizeof(std::uint64_t), members_max, [](Io& one, auto& node) { one.word(node.value); });
}
template <class Io, class L>
void table_bytes_fields(Io& io, L& tables) {
    constexpr std::size_t table_bytes_least = 2;
    io.list(tables, table_bytes_least, pieces_max, [](Io& one, auto& table) {
        one.u32(table.table.value);
        one.number(table.bytes);
    });
}

/// Builds the MessageType with which a module initialises its message's static member `type`. `since` is the first
/// protocol that has the message.
template <class M>
MessageType describe(std::uint8_t number, const char* name, std::uint8_t since = protocol_min) {
    constexpr const M* tag = nullptr;
    return {number,
            name,
            since,
            {[](FieldSizer& io, const std::any& body) { fields(io, *std::any_cast<M>(&body), tag); },
             [](FieldWriter& io, const std::any& body) { fields(io, *std::any_cast<M>(&body), tag); },
             [](FieldReader& io, std::any& body) {
                 M* reused = std::any_cast<M>(&body);
                 fields(io, reused != nullptr ? *reused : body.emplace<M>(), tag);
             }}};
}

}  // namespace ashlar::wire
