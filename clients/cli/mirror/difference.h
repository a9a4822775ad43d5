// Compares the state of a key at the source with that at the target, and classifies the difference.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

/// Returns the kind of a CRDT, or an empty string for a plain value.
std::string crdt_kind(const thrift::VersionValue& version);
/// Whether a single ordinary put or remove can store these values, because there are no siblings and no CRDT.
bool is_simple(const Versions& values);
bool has_expiry(const Entry& entry);
/// Whether anything was ever written to a key, as far as the causal context of a read remembers.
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

/// Classifies how a key differs, to decide whether overwriting the target with the source would destroy data.
enum class Difference : std::uint8_t {
    harmless,   ///< Nothing would be destroyed, except values that are about to expire.
    rewritten,  ///< A later write at the source has replaced the target's value.
    removed,    ///< The target has a value, and the source has a tombstone.
    lost,       ///< The target has a value, and the source has no trace of the key.
    older,      ///< The source's value is older than the target's.
    shrunk,     ///< The source's CRDT differs but is not newer, so it may have lost operations.
    revived,    ///< The target has a tombstone, and the source has a value from before that removal.
    recreated,  ///< The source has a tombstone of unknown age, and may never have had the target's value.
    contested,  ///< The source has changed the key, and may never have had the target's value.
};

/// The times at which the two tables diverged (forked) in a failover. The target has all writes that the source took
/// before `source_us`, and the source has all writes that the target took before `target_us`. A time is 0 if it is
/// unknown.
struct Fork {
    std::int64_t source_us = 0, target_us = 0;  ///< Each time is by the clock of its own cluster.
    std::int64_t ended_us = 0;                  ///< From this time on, only mirrors have written to the target.
    bool is_lossless = false;  ///< The target stopped taking writes before `target_us`, so the source has all of them.
};

struct Baseline {
    std::int64_t source_clock_us = 0;
    std::int64_t skew_us = 0;  ///< How far the target's clock is ahead of the source's.
    /// The recovery point by the source's clock. The mirror has already delivered every earlier write.
    std::int64_t mirrored_until_us = 0;
    std::optional<Fork> fork = {};  ///< Set after a failover, until the first snapshot has ended.
};

/// Whether the entry has a value that will outlive `clock_us` by more than the allowed clock skew.
bool has_lasting_value(const Entry& entry, std::int64_t clock_us);
/// Whether a key that the target has removed has a value at the source from before that removal.
bool is_revived(const Entry& source, const Baseline& baseline);
/// Classifies a key for which the target has a value.
Difference difference_of(const Entry& source, const Entry& target, const Baseline& baseline);

}  // namespace ashlar::cli::mirror
