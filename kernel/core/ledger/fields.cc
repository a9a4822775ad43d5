#include "ledger/fields.h"

#include <utility>

namespace ashlar::ledger {
namespace {

constexpr std::size_t text_max = 1024;

// Encode (put) and decode (take) the table settings of release 0.1.0. Settings of other types are skipped.
void put(kit::Writer&, const auto&) {}
void take(kit::Reader&, auto&) {}
void put(kit::Writer& out, const Replication& value) {
    put_replication(out, value);
}
void put(kit::Writer& out, const std::string& value) {
    out.blob(value);
}
void put(kit::Writer& out, Duration value) {
    out.i64(value.us);
}
void put(kit::Writer& out, const Consistency& value) {
    out.u8(static_cast<std::uint8_t>(value.level));
    out.varint(value.count);
}
void take(kit::Reader& in, Replication& out) {
    out = take_replication(in);
}
void take(kit::Reader& in, std::string& out) {
    out = take_text(in);
}
void take(kit::Reader& in, Duration& out) {
    out.us = in.i64();
}
void take(kit::Reader& in, Consistency& out) {
    const std::uint8_t level = in.u8();
    if (level > static_cast<std::uint8_t>(Level::any)) in.spoil();
    out.level = static_cast<Level>(level);
    out.count = take_u32(in);
}

void put_table(kit::Writer& out, const port::Table& table) {
    out.varint(table.id.value);
    out.blob(table.name);
    for (const auto& row : kit::table_settings)
        if (row.since == 100) row.with(table, [&](const auto& value) { put(out, value); });
}

port::Table take_table(kit::Reader& in) {
    port::Table out;
    out.id.value = take_u32(in);
    out.name = take_text(in);
    for (const auto& row : kit::table_settings)
        if (row.since == 100) row.with(out, [&](auto& value) { take(in, value); });
    return out;
}

}  // namespace

std::uint32_t take_u32(kit::Reader& in) {
    std::uint64_t wide = in.varint();
    if (wide > UINT32_MAX) in.spoil();
    return static_cast<std::uint32_t>(wide);
}

std::string take_text(kit::Reader& in) {
    View text = in.blob();
    if (text.size() <= text_max) return std::string(text);
    in.spoil();
    return {};
}

void put_nodes(kit::Writer& out, const std::vector<NodeId>& nodes) {
    out.varint(nodes.size());
    for (const NodeId node : nodes) out.u64(node.value);
}

std::vector<NodeId> take_nodes(kit::Reader& in) {
    return take_list(in, 8, [](kit::Reader& one) { return NodeId{one.u64()}; });
}

void put_member(kit::Writer& out, const Member& member) {
    out.u64(member.node.value);
    out.blob(member.datacentre);
    out.blob(member.rack);
    out.varint(member.capacity);
}

Member take_member(kit::Reader& in) {
    Member out;
    out.node.value = in.u64();
    out.datacentre = take_text(in);
    out.rack = take_text(in);
    out.capacity = take_u32(in);
    return out;
}

void put_replication(kit::Writer& out, const Replication& replication) {
    out.varint(replication.replicas);
    out.varint(replication.per_datacentre.size());
    for (const auto& [datacentre, replicas] : replication.per_datacentre) {
        out.blob(datacentre);
        out.varint(replicas);
    }
}

Replication take_replication(kit::Reader& in) {
    Replication out;
    out.replicas = take_u32(in);
    out.per_datacentre = take_list(in, 2, [](kit::Reader& one) { return std::pair{take_text(one), take_u32(one)}; });
    return out;
}

void put_tables(kit::Writer& out, const std::vector<port::Table>& tables) {
    out.varint(tables.size());
    for (const port::Table& table : tables) put_table(out, table);
}

std::vector<port::Table> take_tables(kit::Reader& in) {
    return take_list(in, 16, take_table);
}

std::uint8_t flags_of(const port::Table& table) {
    std::uint8_t out = 0, bit = 1;
    for (const auto& row : kit::table_settings) {
        if (row.since != 300) continue;
        if (!row.is_usual(table)) out |= bit;
        bit <<= 1;
    }
    return out;
}

void take_flags(std::uint8_t flags, port::Table& table) {
    for (const auto& row : kit::table_settings) {
        if (row.since != 300) continue;
        bool& value = table.*std::get<bool kit::TableSettings::*>(row.member);
        if ((flags & 1) != 0) value = !value;
        flags >>= 1;
    }
}

void put_texts(kit::Writer& out, const kit::SettingTexts& texts) {
    out.varint(texts.size());
    for (const auto& [name, text] : texts) {
        out.blob(name);
        out.blob(text);
    }
}

kit::SettingTexts take_texts(kit::Reader& in) {
    kit::SettingTexts out;
    for (std::uint64_t n = in.count(2); n > 0 && in.ok(); --n) {
        std::string name = take_text(in);
        out.emplace(std::move(name), in.blob());
    }
    return out;
}

}  // namespace ashlar::ledger
