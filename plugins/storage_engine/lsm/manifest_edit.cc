// The bytes of an edit. docs/internals/disk.md, "Manifest".
#include "kit/bytes.h"
#include "manifest.h"

namespace ashlar::lsm {
namespace {

enum class Field : std::uint8_t {
    end = 0,
    removed = 1,
    added_old = 2,
    log_floor = 3,
    flushed = 4,
    retired = 5,  ///< Only format 1 has it: the range tombstones without their files, and then the permits.
    log_begun = 6,
    used = 7,
    added = 8,
    range_tombstones = 9,
    permits = 10,
    migrated_through = 11,
    tidied = 12,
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

void put_range_tombstones(kit::Writer& w, const std::vector<RangeTombstone>& range_tombstones) {
    put_number(w, Field::range_tombstones, range_tombstones.size());
    for (const RangeTombstone& h : range_tombstones) {
        put_range(w, h.tokens, h.table);
        w.varint(h.sequence);
        w.varint(h.file);
    }
}

void put_permits(kit::Writer& w, PurgePermits permits) {
    permits.keep_newest(stored_permits_max);
    put_number(w, Field::permits, permits.size());
    for (const auto& [table, p] : permits.all()) {
        put_range(w, p.tokens, table);
        w.i64(p.before.us);
        w.varint(p.given);
    }
}

std::vector<RangeTombstone> take_range_tombstones(kit::Reader& in, bool with_files) {
    std::vector<RangeTombstone> out;
    std::uint64_t range_tombstones = in.count(18);
    for (std::uint64_t i = 0; i < range_tombstones && in.ok(); ++i) {
        RangeTombstone h;
        h.tokens.first = in.u64();
        h.tokens.last = in.u64();
        h.table = take_table(in);
        h.sequence = in.varint();
        if (with_files) h.file = in.varint();
        out.push_back(h);
    }
    return out;
}

PurgePermits take_permits(kit::Reader& in) {
    PurgePermits out;
    std::uint64_t permits = in.count(26);
    if (permits > stored_permits_max) in.spoil();
    for (std::uint64_t i = 0; i < permits && in.ok(); ++i) {
        PurgePermits::Permit p;
        p.tokens.first = in.u64();
        p.tokens.last = in.u64();
        TableId table = take_table(in);
        p.before.us = in.i64();
        p.given = in.varint();
        if (p.tokens.last < p.tokens.first) in.spoil();
        if (in.ok()) out.add(table, p);
    }
    return out;
}

std::uint32_t take_level(kit::Reader& in) {
    const std::uint32_t level = in.u8();
    if (level >= level_count) in.spoil();
    return level;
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
    if (edit.range_tombstones) put_range_tombstones(w, *edit.range_tombstones);
    if (edit.permits) put_permits(w, *edit.permits);
    if (edit.tidied) {
        put_field(w, Field::tidied);
        w.i64(edit.tidied->since.us);
        w.varint(edit.tidied->bytes);
    }
    for (const OldFacts& facts : edit.added_old) {
        put_field(w, Field::added_old);
        w.u8(static_cast<std::uint8_t>(facts.level));
        encode_old_facts(w, facts);
    }
    if (edit.used) {
        put_number(w, Field::used, edit.used->size());
        for (TableId table : *edit.used) w.varint(table.value);
    }
    if (edit.migrated_through) {
        put_field(w, Field::migrated_through);
        put_key(w, *edit.migrated_through);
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
                const std::uint32_t level = take_level(in);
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
            case Field::range_tombstones:
                edit.range_tombstones = take_range_tombstones(in, true);
                break;
            case Field::retired:
                edit.range_tombstones = take_range_tombstones(in, false);
                [[fallthrough]];
            case Field::permits:
                edit.permits = take_permits(in);
                break;
            case Field::tidied:
                edit.tidied = Tidied{WallTime{in.i64()}, in.varint()};
                break;
            case Field::added_old: {
                const std::uint32_t level = take_level(in);
                edit.added_old.push_back(decode_old_facts(in));
                edit.added_old.back().level = level;
                break;
            }
            case Field::used: {
                std::uint64_t tables = in.count(1);
                edit.used.emplace();
                for (std::uint64_t i = 0; i < tables && in.ok(); ++i) edit.used->insert(take_table(in));
                break;
            }
            case Field::migrated_through:
                edit.migrated_through = take_key(in);
                break;
            default:
                return fail(Code::unsupported, "unknown type of manifest edit: it was written by a newer version");
        }
    }
    if (!in.done()) return fail(Code::corrupt, "malformed manifest edit");
    return edit;
}

}  // namespace ashlar::lsm
