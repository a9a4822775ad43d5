// The entry of a serial table, as the leader of its key makes it and the resolver `serial` joins it.
//
// It is an entry (kit/entry.h) with one version, a value or a tombstone. Its time rises with every change of the key.
// Its dot has that time as counter, and as node a hash of the request that wrote it: two leaders that give one time to
// different values name them differently. `extra` has:
//
//   varint term, varint round, u64 node (the ballot), varint step, i64 forgotten, i64 forgotten_repeat, the records:
//   16 bytes request id, i64 time of its write, u32 fingerprint, u8 flags (bits 0-1 the outcome, 4 repeated, 8 timed)
//
// Plain values, any thread.
#pragma once

#include <algorithm>
#include <cstring>
#include <optional>

#include "kit/entry.h"

namespace ashlar::kit {

inline constexpr View serial_name = "serial";
inline constexpr EntryHead serial_head{0xd5449cb9, 1};

/// The right to order the keys of one partition. Owners that have promised one take nothing under a lower one.
struct SerialBallot {
    Epoch term;  ///< of the agreed state
    std::uint64_t round = 0;
    NodeId node;
    auto operator<=>(const SerialBallot&) const = default;
};

/// When a request id says that it was made: its first six bytes are milliseconds, as in a UUID of version 7.
inline WallTime time_of(const RequestId& id) {
    std::int64_t ms = 0;
    for (std::size_t i = 0; i < 6; ++i) ms = ms << 8 | id.bytes[i];
    return WallTime{ms * 1000};
}

/// What became of one request.
struct SerialRecord {
    static constexpr std::size_t bytes = 29;
    enum class Outcome : std::uint8_t {
        refused,   ///< it was not made, and never will be
        made,      ///< where the key had no value
        replaced,  ///< made, where it had one
    };
    RequestId id;
    WallTime time;                  ///< of the version that it made
    std::uint32_t fingerprint = 0;  ///< of what it writes; 0: not known
    Outcome outcome = Outcome::refused;
    bool repeated = false;  ///< an earlier try may still be on its way
    bool timed = false;     ///< time_of(id) can be believed
};

inline SerialRecord serial_record(View records, std::size_t index) {
    const char* at = records.data() + index * SerialRecord::bytes;
    SerialRecord out;
    std::memcpy(out.id.bytes.data(), at, out.id.bytes.size());
    out.time.us = static_cast<std::int64_t>(load<std::uint64_t>(at + 16));
    out.fingerprint = load<std::uint32_t>(at + 24);
    const auto flags = static_cast<std::uint8_t>(at[28]);
    out.outcome = static_cast<SerialRecord::Outcome>(flags & 3);
    out.repeated = (flags & 4) != 0;
    out.timed = (flags & 8) != 0;
    return out;
}

inline void append_serial_record(Bytes& records, const SerialRecord& record) {
    Writer out(records);
    out.raw(record.id.bytes.data(), record.id.bytes.size());
    out.i64(record.time.us);
    out.u32(record.fingerprint);
    out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(record.outcome) | (record.repeated ? 4u : 0u) |
                                     (record.timed ? 8u : 0u)));
}

/// Views into the bytes that it was opened from. A default one stands for a key that holds nothing.
struct SerialEntry {
    /// Far above any clock, and far below an overflow.
    static constexpr std::int64_t number_max = std::int64_t{1} << 62;

    SerialBallot ballot;     ///< under which it was stored
    std::uint64_t step = 0;  ///< orders the entries of one ballot
    bool has_value = false;
    View value;
    WallTime time{0};
    WallTime expires{0};
    std::uint64_t writer = 0;      ///< the node of its dot
    WallTime forgotten{0};         ///< of the latest request id whose record is gone
    WallTime forgotten_repeat{0};  ///< the same of records that were `repeated`
    View records;

    std::size_t record_count() const { return records.size() / SerialRecord::bytes; }
    Dot dot() const { return Dot{Actor{NodeId{writer}, 0, 0}, static_cast<std::uint64_t>(time.us)}; }
    /// Whether it shows nothing by then, or never did.
    bool is_over(WallTime now) const { return !has_value || (expires.us != 0 && expires <= now); }
    /// The latest time that it speaks of. Once it is over, a purge up to a later one loses nothing.
    WallTime last_time() const {
        WallTime out = std::max({time, expires, forgotten});
        for (std::size_t i = 0; i < record_count(); ++i)
            if (const SerialRecord record = serial_record(records, i); record.timed)
                out = std::max(out, time_of(record.id));
        return out;
    }
};

/// Nothing if the bytes are not exactly what write_serial() makes.
inline std::optional<SerialEntry> open_serial(View entry) {
    EntryWalk walk(entry);
    StoredVersion version;
    if (!walk.ok() || walk.head() != serial_head || walk.left() != 1 || !walk.next(version)) return {};
    if (StoredVersion more; walk.next(more) || !walk.ok()) return {};
    SerialEntry out;
    out.has_value = version.kind == VersionKind::value;
    out.value = version.value;
    out.time = version.wall;
    out.expires = version.expires;
    out.writer = version.dot.actor.node.value;
    const bool fits = out.time.us > 1 && out.time.us < SerialEntry::number_max && version.dot == out.dot() &&
                      version.kind != VersionKind::expired && !version.request.given();
    Reader seen(walk.context());
    ContextCursor actors(seen);
    if (!fits || !actors.next() || actors.base() != 0 || actors.dots() != 1 || actors.next()) return {};

    Reader in(version.extra);
    out.ballot.term.value = in.varint();
    out.ballot.round = in.varint();
    out.ballot.node.value = in.u64();
    out.step = in.varint();
    out.forgotten.us = in.i64();
    out.forgotten_repeat.us = in.i64();
    constexpr auto most = static_cast<std::uint64_t>(SerialEntry::number_max);
    if (in.bad() || in.left() % SerialRecord::bytes != 0 || out.ballot.round >= most || out.step >= most) return {};
    out.records = in.bytes(in.left());
    for (std::size_t end = SerialRecord::bytes; end <= out.records.size(); end += SerialRecord::bytes)
        if (const auto flags = static_cast<std::uint8_t>(out.records[end - 1]); flags > 15 || (flags & 3) == 3)
            return {};
    return out;
}

/// Its time is above 1 and its writer not 0.
inline Bytes write_serial(const SerialEntry& entry) {
    Bytes extra;
    extra.reserve(54 + entry.records.size());
    Writer out(extra);
    out.varint(entry.ballot.term.value);
    out.varint(entry.ballot.round);
    out.u64(entry.ballot.node.value);
    out.varint(entry.step);
    out.i64(entry.forgotten.us);
    out.i64(entry.forgotten_repeat.us);
    out.bytes(entry.records);
    StoredVersion version;
    version.dot = entry.dot();
    version.kind = entry.has_value ? VersionKind::value : VersionKind::removed;
    version.wall = entry.time;
    version.extra = extra;
    if (entry.has_value) {
        version.expires = entry.expires;
        version.value = entry.value;
    }
    return write_single(serial_head, version);
}

/// Whether `a` gives way to `b`.
inline bool is_earlier(const SerialEntry& a, const SerialEntry& b) {
    return std::tie(a.ballot, a.step) < std::tie(b.ballot, b.step);
}

}  // namespace ashlar::kit
