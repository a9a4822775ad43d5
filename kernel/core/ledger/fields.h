// Encoders and decoders that the formats of the node and cluster metadata share (docs/internals/disk.md).
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "kit/bytes.h"
#include "port/request.h"

namespace ashlar::ledger {

/// Whether the items are strictly ascending.
template <class T, class Less>
bool rising(const std::vector<T>& items, Less less) {
    auto not_less = [less](const T& a, const T& b) { return !less(a, b); };
    return std::adjacent_find(items.begin(), items.end(), not_less) == items.end();
}

/// Reads a count, and then that many items with `take`. Each item has at least `least` bytes.
template <class Take>
auto take_list(kit::Reader& in, std::uint64_t least, Take take) {
    std::vector<decltype(take(in))> out;
    for (std::uint64_t n = in.count(least); n > 0 && in.ok(); --n) out.push_back(take(in));
    return out;
}

/// Reads a varint, and marks the reader as failed if it exceeds 32 bits.
std::uint32_t take_u32(kit::Reader& in);
/// Reads a name, and marks the reader as failed if it exceeds 1,024 bytes.
std::string take_text(kit::Reader& in);
void put_nodes(kit::Writer& out, const std::vector<NodeId>& nodes);
std::vector<NodeId> take_nodes(kit::Reader& in);
void put_member(kit::Writer& out, const Member& member);
Member take_member(kit::Reader& in);
void put_replication(kit::Writer& out, const Replication& replication);
Replication take_replication(kit::Reader& in);
void put_tables(kit::Writer& out, const std::vector<port::Table>& tables);
std::vector<port::Table> take_tables(kit::Reader& in);
/// Encodes the table settings added in release 0.3.0, with one bit for each that differs from its default.
std::uint8_t flags_of(const port::Table& table);
/// Applies a result of flags_of() to `table`, in which those settings must still have their defaults.
void take_flags(std::uint8_t flags, port::Table& table);
void put_texts(kit::Writer& out, const kit::SettingTexts& texts);
kit::SettingTexts take_texts(kit::Reader& in);

}  // namespace ashlar::ledger
