// Compares the state of a key at the source with that at the target, and tells what may explain a difference. Pure.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

/// Returns the kind of a CRDT, or nothing for a plain value.
std::string crdt_kind(const thrift::VersionValue& version);
/// Whether a key needs no more than one ordinary put or remove.
bool is_simple(const Versions& values);
bool has_expiry(const Entry& entry);
/// Whether anything was ever written to a key, as far as the causal context of a read remembers.
bool has_history(const Entry& entry);
/// Returns the context for a write that replaces what was read. A serial table takes a context as a condition, and that
/// of a removal is not valid as one, so the result is empty: the key must not exist.
std::string context_to_replace(const Entry& found, client::TableKind kind);

/// Drops the values that have expired by the table's clock, and the siblings that it cannot hold. Returns whether there
/// were such siblings.
bool fit_to_table(Versions& values, client::TableKind kind, std::int64_t clock_us);
/// Compares what an export shows. A table without CRDTs reports no kinds, and holds a CRDT as its text.
bool is_mirrored(const Versions& wanted, const Versions& found);

/// What making the target equal to the source would destroy.
enum class Difference : std::uint8_t {
    harmless,   ///< nothing, or only values that are about to expire
    rewritten,  ///< a value that a later write has replaced
    removed,    ///< a value that the source has a tombstone for
    lost,       ///< a value of which the source has no trace
    older,      ///< a value that is newer than the one at the source
    shrunk,     ///< a CRDT that has either gone back, or has had a change that its write time does not show
    revived,    ///< the removal of a value that the source has again
    recreated,  ///< a value that may never have reached the source, which has a tombstone of unknown age
    contested,  ///< a value that may never have reached the source, where the key has been written too
};

/// When the two tables parted in a failover. Each has seen what the other had before its time, which is 0 if unknown.
struct Fork {
    std::int64_t source_us = 0, target_us = 0;  ///< each by the clock of its own cluster
    std::int64_t ended_us = 0;                  ///< From this time on, only mirrors have written to the target.
    bool is_lossless = false;  ///< The target had been demoted before its time, so it has no later writes.
};

struct Baseline {
    std::int64_t source_clock_us = 0;
    std::int64_t skew_us = 0;  ///< how far the target's clock is ahead
    /// By the source's clock. An earlier write that is not at the target cannot be on its way there.
    std::int64_t mirrored_until_us = 0;
    std::optional<Fork> fork = {};  ///< set until the first snapshot after a failover has ended
};

/// Whether the target has a value that will not expire within the tolerance of the clocks.
bool has_lasting_value(const Entry& entry, std::int64_t clock_us);
/// Whether a key that the target has removed has a value at the source from before that removal.
bool is_revived(const Entry& source, const Baseline& baseline);
/// The target must have a value.
Difference difference_of(const Entry& source, const Entry& target, const Baseline& baseline);

}  // namespace ashlar::cli::mirror
