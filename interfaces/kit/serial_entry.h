// The stored entry of a key in a serial table. The key's leader creates entries, and the resolver `serial` merges them.
//
// It is an ordinary entry (kit/entry.h) with one version, a value or a tombstone, whose timestamp rises with every
// change. The version's dot is (hash of the writing request, timestamp), so dots differ even if two leaders choose the
// same timestamp. The version's `extra` bytes hold fields of SerialEntry, and then a SerialRecord per recent request:
//
//   entry: varint term, varint round, u64 node (the ballot), varint step, i64 forgotten, i64 forgotten_repeat
//   record: 16 bytes request ID, i64 time, u32 fingerprint, u8 flags (bits 0-1 the outcome, 4 repeated, 8 timed)
//
// The types are plain values, and may be used on any thread.
#pragma once

#include <algorithm>
#include <cstring>
#include <optional>

#include "kit/entry.h"

namespace ashlar::kit {

inline constexpr View serial_name = "serial";
inline constexpr EntryHead serial_head{0xd5449cb9, 1};

/// A Paxos ballot: a leader's right to order the writes of one partition. A replica that has promised a ballot accepts
/// nothing under a lower one.
struct SerialBallot {
    Epoch term;  ///< The epoch of the cluster metadata in which the ballot was created.
    std::uint64_t round = 0;
    NodeId node;
    auto operator<=>(const SerialBallot&) const = default;
};

/// Returns the creation time that a request ID claims. Its first six bytes are milliseconds, as in a version 7 UUID.
inline WallTime time_of(const RequestId& id) {
    std::int64_t ms = 0;
    for (std::size_t i = 0; i < 6; ++i) ms = ms << 8 | id.bytes[i];
    return WallTime{ms * 1000};
}

/// The outcome of one request, which lets the leader recognise a retry.
struct SerialRecord {
    static constexpr std::size_t bytes = 29;
    enum class Outcome : std::uint8_t {
        refused,   ///< The request was not applied, and never will be.
        made,      ///< The request was applied, and the key had no value before.
        replaced,  ///< The request was applied, and the key had a value before.
    };
    RequestId id;
    WallTime time;                  ///< The time of the version that the request created.
    std::uint32_t fingerprint = 0;  ///< A hash of what the request writes, or 0 if that is unknown.
    Outcome outcome = Outcome::refused;
    bool repeated = false;  ///< The request was a retry, so an earlier attempt may still be in flight.
    bool timed = false;     ///< Whether time_of(id) is a real creation time.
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

/// A decoded entry, whose views point into the encoded bytes. A default value stands for a key without an entry.
struct SerialEntry {
    /// The upper limit for `time`, `ballot.round` and `step`. No clock reaches it, and values below it cannot overflow.
    static constexpr std::int64_t number_max = std::int64_t{1} << 62;

    SerialBallot ballot;     ///< The ballot under which the entry was stored.
    std::uint64_t step = 0;  ///< Of two entries with the same ballot, the one with the higher step is newer.
    bool has_value = false;
    View value;
    WallTime time{0};
    WallTime expires{0};
    /// A hash of the request that wrote this version. It serves as the node ID in the version's dot.
    std::uint64_t writer = 0;
    /// The creation time of the newest request whose SerialRecord has been dropped from this entry.
    WallTime forgotten{0};
    WallTime forgotten_repeat{0};  ///< Like `forgotten`, but counts only the dropped records of retried requests.
    View records;

    std::size_t record_count() const { return records.size() / SerialRecord::bytes; }
    Dot dot() const { return Dot{Actor{NodeId{writer}, 0, 0}, static_cast<std::uint64_t>(time.us)}; }
    /// Whether the entry is a tombstone or has expired by `now`.
    bool is_over(WallTime now) const { return !has_value || (expires.us != 0 && expires <= now); }
    /// Returns the latest of the entry's write time, its expiry and the creation times of its requests. A deleted or
    /// expired entry may be purged once the tombstones of this time may be.
    WallTime last_time() const {
        WallTime out = std::max({time, expires, forgotten});
        for (std::size_t i = 0; i < record_count(); ++i)
            if (const SerialRecord record = serial_record(records, i); record.timed)
                out = std::max(out, time_of(record.id));
        return out;
    }
};

/// Decodes an entry. Returns nothing unless the bytes are exactly what write_serial() produces.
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

/// Encodes an entry, whose `time` must be above 1 and whose `writer` must not be 0.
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

/// Whether `b` supersedes `a`.
inline bool is_earlier(const SerialEntry& a, const SerialEntry& b) {
    return std::tie(a.ballot, a.step) < std::tie(b.ballot, b.step);
}

}  // namespace ashlar::kit
