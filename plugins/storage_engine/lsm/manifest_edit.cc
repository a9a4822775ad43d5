// The bytes of an edit. docs/internals/disk.md, "Manifest".
#include "kit/bytes.h"
#include "manifest.h"

namespace ashlar::lsm {
namespace {

enum class Field : std::uint8_t {
    end = 0,
    removed = 1,
    added = 2,
    log_floor = 3,
    flushed = 4,
    retired = 5,
    log_begun = 6,
    used = 7
};

void put_field(kit::Writer& w, Field field) {
    w.u8(static_cast<std::uint8_t>(field));
}

void put_number(kit::Writer& w, Field field, std::uint64_t number) {
    put_field(w, field);
    w.varint(number);
}

void put_range(kit::Writer& w, TokenRange tokens, TableId table) {
    w.u64(tokens.first);
    w.u64(tokens.last);
    w.varint(table.value);
}

void put_retired(kit::Writer& w, const Retired& retired) {
    w.varint(retired.range_tombstones.size());
    for (const RangeTombstone& h : retired.range_tombstones) {
        put_range(w, h.tokens, h.table);
        w.varint(h.sequence);
    }
    w.varint(retired.permits.size());
    for (const auto& [table, permits] : retired.permits.tables())
        for (const PurgePermits::Permit& p : permits) {
            put_range(w, p.tokens, table);
            w.i64(p.before.us);
            w.varint(p.given);
        }
}

Retired take_retired(kit::Reader& in) {
    Retired out;
    std::uint64_t range_tombstones = in.count(18);
    for (std::uint64_t i = 0; i < range_tombstones && in.ok(); ++i) {
        RangeTombstone h;
        h.tokens.first = in.u64();
        h.tokens.last = in.u64();
        h.table = take_table(in);
        h.sequence = in.varint();
        out.range_tombstones.push_back(h);
    }
    std::uint64_t permits = in.count(26);
    if (permits > permits_max) in.spoil();
    for (std::uint64_t i = 0; i < permits && in.ok(); ++i) {
        PurgePermits::Permit p;
        p.tokens.first = in.u64();
        p.tokens.last = in.u64();
        TableId table = take_table(in);
        p.before.us = in.i64();
        p.given = in.varint();
        if (p.tokens.last < p.tokens.first) in.spoil();
        if (in.ok()) out.permits.add(table, p);
    }
    return out;
}

}  // namespace

void encode_edit(Bytes& out, const Edit& edit) {
    kit::Writer w(out);
    for (std::uint64_t number : edit.removed) put_number(w, Field::removed, number);
    for (const auto& [level, facts] : edit.added) {
        put_field(w, Field::added);
        w.u8(static_cast<std::uint8_t>(level));
        encode_facts(w, facts);
    }
    if (edit.log_floor) put_number(w, Field::log_floor, *edit.log_floor);
    if (edit.log_begun) put_number(w, Field::log_begun, *edit.log_begun);
    if (edit.flushed) put_number(w, Field::flushed, *edit.flushed);
    if (edit.retired) {
        put_field(w, Field::retired);
        put_retired(w, *edit.retired);
    }
    if (edit.used) {
        put_number(w, Field::used, edit.used->size());
        for (TableId table : *edit.used) w.varint(table.value);
    }
    put_field(w, Field::end);
}

Result<Edit> decode_edit(View bytes) {
    kit::Reader in(bytes);
    Edit edit;
    for (bool more = true; more && in.ok();) {
        switch (static_cast<Field>(in.u8())) {
            case Field::end:
                more = false;
                break;
            case Field::removed:
                edit.removed.push_back(in.varint());
                break;
            case Field::added: {
                std::uint32_t level = in.u8();
                if (level >= level_count) in.spoil();
                edit.added.emplace_back(level, decode_facts(in));
                break;
            }
            case Field::log_floor:
                edit.log_floor = in.varint();
                break;
            case Field::log_begun:
                edit.log_begun = in.varint();
                break;
            case Field::flushed:
                edit.flushed = in.varint();
                break;
            case Field::retired:
                edit.retired = take_retired(in);
                break;
            case Field::used: {
                std::uint64_t tables = in.count(1);
                edit.used.emplace();
                for (std::uint64_t i = 0; i < tables && in.ok(); ++i) edit.used->insert(take_table(in));
                break;
            }
            default:
                return fail(Code::unsupported, "unknown type of manifest edit: it was written by a newer version");
        }
    }
    if (!in.done()) return fail(Code::corrupt, "malformed manifest edit");
    return edit;
}

}  // namespace ashlar::lsm
