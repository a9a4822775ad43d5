// What a manifest records about the SSTables of releases up to 0.15.0, which sorted keys by (token, table, key).
#pragma once

#include <map>
#include <optional>
#include <set>

#include "ashlar/storage_engine.h"
#include "order.h"

namespace ashlar::lsm {

struct OldFacts {
    std::uint64_t number = 0;
    std::uint32_t level = 0;
    std::uint64_t file_bytes = 0;
    OwnedKey first;
    OwnedKey last;
    Sequence through = 0;
};

/// The part of a directory that has not been migrated yet.
struct Unmigrated {
    std::map<std::uint64_t, OldFacts> files;  ///< by number
    /// The tables that may have entries in them. The earliest releases did not record that.
    std::optional<std::set<TableId>> used;
    /// The entries up to this key, in the old order, are in SSTables of the current format.
    std::optional<OwnedKey> migrated_through;
    /// Whether a start has already given the directory the current format, which earlier releases refuse.
    bool is_begun = false;
};

/// The counts and the time that nothing needs any more are written as zeros.
inline void encode_old_facts(kit::Writer& out, const OldFacts& facts) {
    out.varint(facts.number);
    out.varint(facts.file_bytes);
    out.varint(0);
    out.varint(0);
    put_key(out, facts.first);
    put_key(out, facts.last);
    out.varint(facts.through);
    out.varint(0);
    out.varint(0);
    out.i64(0);
}

/// Spoils the reader on anything malformed. The level is not part of these bytes.
inline OldFacts decode_old_facts(kit::Reader& in) {
    OldFacts facts;
    facts.number = in.varint();
    facts.file_bytes = in.varint();
    in.varint();
    in.varint();
    facts.first = take_key(in);
    facts.last = take_key(in);
    facts.through = in.varint();
    in.varint();
    in.varint();
    in.i64();
    if (before(facts.last.view(), facts.first.view())) in.spoil();
    return facts;
}

}  // namespace ashlar::lsm
