// The hint record: an entry that says which write an absent owner lacks.
//
// A stand-in applies the write under its ordinary key, so it can answer reads for the absent owner. In the same batch
// it writes this record to an internal table. One sync makes both durable, and hints work with every storage engine.
//
// `owed` is the engine's sequence of the latest write that the owner lacks, `paid` that of the latest one it has
// acknowledged. `bytes` is the size of that write, so that a start can count hints without reading them. Records join
// by maximum, so `paid` can be written without reading, and twice. Sequences never fall behind a durable record, since
// the log is durable in order. A settled record may disappear at any time: at worst an entry is sent again, and joined.
//
// If there is no space for a record, a mark remains: a record without a key, whose token is the first of the partition.
// It says that the owner lacks writes there, until its replicas were compared. This only happens to writes that counted
// towards no quorum. In a mark, `bytes` is the last token of the partition, which may be split before it is compared.
// Releases before 0.12.0 write 0 there.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "ashlar/types.h"
#include "kit/bytes.h"
#include "kit/entry.h"

namespace ashlar::tables {

/// Reserved: no user's table has this id.
inline constexpr TableId hint_table{0xffff'fff0};
/// All hints share one token and are sorted by owner, so a start finds them with one short scan.
inline constexpr Token hint_token = 0;
/// The records with this token are not hints, but the dirty marks of repair/hash_tree/saved_buckets.h.
inline constexpr Token dirty_mark_token = 1;
/// The first bytes of every record, like a resolver's tag in an entry.
inline std::uint32_t hint_tag() {
    return kit::resolver_tag("hint");
}

/// `owner` lacks the entry of `key`. Borrows the key.
struct HintKey {
    NodeId owner;
    EntryKey key;
    bool is_mark() const { return key.key.empty(); }
};

struct HintRecord {
    std::uint64_t pending = 0;
    std::uint64_t delivered = 0;
    std::uint64_t bytes = 0;  ///< size of key and entry of the latest write it lacks
    bool open() const { return pending > delivered; }
};

/// The record's key in the hint table: owner, token, table, key, in big-endian, so that records are sorted by owner.
Bytes encode_hint_key(const HintKey& hint);
std::optional<HintKey> decode_hint_key(View bytes);

/// Begins like an entry, so that the joiner recognises it by its tag.
Bytes encode_hint(const HintRecord& record);
Result<HintRecord> decode_hint(View entry);
Result<Bytes> join_hints(View a, View b);

/// Writes one record. Owns the bytes that write() borrows.
class HintWrite {
public:
    /// `entry` is what the owner lacks. `sequence` is the one that the engine will give to the batch with both.
    static HintWrite pending(const HintKey& hint, View entry, Sequence sequence) {
        return HintWrite(encode_hint_key(hint), HintRecord{sequence, 0, hint.key.key.size() + entry.size()});
    }
    /// Marks that `owner` lacks writes somewhere in `tokens`.
    static HintWrite mark(NodeId owner, TableId table, const TokenRange& tokens, Sequence sequence) {
        return HintWrite(encode_hint_key({owner, EntryKey{tokens.first, table, {}}}),
                         HintRecord{sequence, 0, tokens.last});
    }
    /// `where` is the record's key. The owner has acknowledged all up to `sequence`.
    static HintWrite delivered(Bytes where, Sequence sequence) {
        return HintWrite(std::move(where), HintRecord{sequence, sequence, 0});
    }
    Write write() const { return Write{EntryKey{hint_token, hint_table, where_}, record_}; }
    View where() const { return where_; }
    /// Size of key and entry that the owner lacks.
    std::uint64_t bytes() const { return bytes_; }

private:
    HintWrite(Bytes where, const HintRecord& record)
        : where_(std::move(where)), record_(encode_hint(record)), bytes_(record.bytes) {}
    Bytes where_;
    Bytes record_;
    std::uint64_t bytes_;
};

}  // namespace ashlar::tables
