// Parts that stand in more than one format of the ledger. docs/internals/disk.md has the tables.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "kit/bytes.h"
#include "port/request.h"

namespace ashlar::ledger {

/// Sorted, nothing twice.
template <class T, class Less>
bool rising(const std::vector<T>& items, Less less) {
    auto not_less = [less](const T& a, const T& b) { return !less(a, b); };
    return std::adjacent_find(items.begin(), items.end(), not_less) == items.end();
}

/// Reads a count, and so many items with `take`. Each item has at least `least` bytes.
template <class Take>
auto take_list(kit::Reader& in, std::uint64_t least, Take take) {
    std::vector<decltype(take(in))> out;
    for (std::uint64_t n = in.count(least); n > 0 && in.ok(); --n) out.push_back(take(in));
    return out;
}

/// A 32-bit number as varint; a larger one spoils the reader.
std::uint32_t take_u32(kit::Reader& in);
/// A name: at most 1024 bytes, longer ones spoil the reader.
std::string take_text(kit::Reader& in);
void put_nodes(kit::Writer& out, const std::vector<NodeId>& nodes);
std::vector<NodeId> take_nodes(kit::Reader& in);
void put_member(kit::Writer& out, const Member& member);
Member take_member(kit::Reader& in);
void put_replication(kit::Writer& out, const Replication& replication);
Replication take_replication(kit::Reader& in);
void put_tables(kit::Writer& out, const std::vector<port::Table>& tables);
std::vector<port::Table> take_tables(kit::Reader& in);
/// The settings of 0.3.0: a bit for each that is not as usual.
std::uint8_t flags_of(const port::Table& table);
/// `table` has them as usual.
void take_flags(std::uint8_t flags, port::Table& table);
void put_texts(kit::Writer& out, const kit::SettingTexts& texts);
kit::SettingTexts take_texts(kit::Reader& in);

}  // namespace ashlar::ledger
