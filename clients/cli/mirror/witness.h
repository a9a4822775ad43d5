// Detects that the source was reset to an earlier state, for example by a restore from copies of its disks.
//
// After such a reset, an old tombstone or a value that expired early looks like a new removal. The mirror therefore
// remembers a few of the latest writes, called witnesses. A reset loses those writes too, and comparing the causal
// contexts of their keys reveals that.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

struct Witness {
    std::string key, context;
    std::int64_t changed_us = 0;  ///< When the key changed, by the source's clock.
    std::int64_t expires_us = 0;  ///< 0 if the value does not expire.
};

/// Adds the most recent changes of a feed page to `witnesses`, and drops the oldest witnesses to make room.
void note_witnesses(std::vector<Witness>& witnesses, std::span<const Entry> changes, bool is_in_snapshot,
                    std::int64_t clock_us);
/// Whether the key's present state at the source is older than the state that the witness recorded.
bool has_gone_back(const Witness& witness, const Entry& now, client::TableKind kind, std::int64_t clock_us);

}  // namespace ashlar::cli::mirror
