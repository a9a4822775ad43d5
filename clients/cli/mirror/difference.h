// Classifies how a key differs between a source and its copy, which is called the target.
//
// There is one rule. The two tables were equal at some time, and the time of a key's last change at each of them shows
// which has changed it since. Where the times cannot show that, the kind of the difference says so.
#pragma once

#include <array>

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

/// No node purges a tombstone sooner than this, whatever its limits.tombstone_grace.
inline constexpr std::int64_t shortest_grace_us = 60'000'000;

/// Returns the kind of a CRDT, or an empty string for a plain value.
std::string crdt_kind(const thrift::VersionValue& version);
/// Whether a single ordinary put or remove can store these values, because there are no siblings and no CRDT.
bool is_simple(const Versions& values);
bool has_expiry(const thrift::ScanEntry& entry);
/// Whether the key has a value or a tombstone.
bool has_history(const Entry& entry);
/// Returns the causal context for a write that replaces `found`. A serial table rejects the context of a tombstone, so
/// for a removed key in such a table this returns an empty context, which means "only if the key does not exist".
std::string context_to_replace(const Entry& found, client::TableKind kind);

/// Drops the values that have expired at `clock_us`. If the table cannot hold siblings, also keeps only the newest
/// value. Returns whether any siblings were dropped for that reason.
bool fit_to_table(Versions& values, client::TableKind kind, std::int64_t clock_us);
/// Whether both lists have the same values, expiry times and CRDT kinds. Kinds are not compared if `found` comes from a
/// table without CRDTs, which stores a CRDT as plain text.
bool is_mirrored(const Versions& wanted, const Versions& found);
/// Hashes the values, kinds and expiry times, in any order. Without values, the result is 0.
std::uint64_t hash_of(const Versions& values);
/// Whether the entry has a value that will outlive `clock_us` by more than the allowed clock skew.
bool has_lasting_value(const Entry& entry, std::int64_t clock_us);

/// The first three kinds are ordinary changes of the source. A mirror overwrites no other kind without consent.
enum class Kind : std::uint8_t {
    added,
    changed,
    removed,
    lost_write,
    lost_removal,
    conflict,
    missing,
    surplus,
    undecidable
};
inline constexpr std::array kind_names{"new",      "changed", "removed", "lost-write", "lost-removal",
                                       "conflict", "missing", "surplus", "undecidable"};
inline const char* name_of(Kind kind) {
    return kind_names.at(static_cast<std::size_t>(kind));
}
std::optional<Kind> kind_named(std::string_view name);

struct Difference {
    Kind kind;
    const char* reason;      ///< For people, who know the source as the table and the target as the copy.
    bool overwrites = true;  ///< The target has a lasting value or a tombstone that the source contradicts.
};

/// The times at which the two tables diverged (forked) in a failover. The target has all writes that the source took
/// before `source_us`, and the source has all writes that the target took before `target_us`. A time is 0 if it is
/// unknown.
struct Fork {
    std::int64_t source_us = 0, target_us = 0;  ///< Each time is by the clock of its own cluster.
    std::int64_t ended_us = 0;                  ///< From this time on, only mirrors have written to the target.
    bool is_lossless = false;  ///< The target stopped taking writes before `target_us`, so the source has all of them.
    bool is_failback = false;  ///< The source is the table that was promoted, and has not lost its majority since.
    bool is_replaced = false;  ///< The target was a copy of another table, from whose backup the source may stem.
};

/// What is known about the common past of the two tables. By default, the target is an earlier state of the source.
struct Baseline {
    /// Whether the tables have parted, and nothing shows when.
    bool is_unknown() const { return fork && synced_us == 0; }

    /// The target has every write that the source took before this time, which is by the source's clock.
    std::int64_t synced_us = 0;
    std::optional<Fork> fork = {};    ///< Set if the target has taken writes of its own.
    bool is_target_complete = false;  ///< The target is not known to have lost any of those writes.
    bool is_source_complete = true;   ///< There is evidence that the source has lost nothing.
    bool has_merged = false;          ///< The source's sets and maps have been given the elements of the target's.
    bool is_for_plan = false;         ///< An operator may remove the keys that count as new. A mirror only copies them.
    std::int64_t source_clock_us = 0;
    std::int64_t skew_us = 0;  ///< How far the target's clock is ahead of the source's.
};

/// Classifies a key whose values differ.
Difference difference_of(const Entry& source, const Entry& target, const Baseline& baseline);

}  // namespace ashlar::cli::mirror
