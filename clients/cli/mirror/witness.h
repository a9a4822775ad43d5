// Detects that the source has gone back in time, using a few of the latest mirrored writes as witnesses.
//
// An old tombstone looks like a new removal, and so does a value whose touch was lost. But a source that has gone back
// has lost its latest writes, and the causal contexts of their keys show that.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

struct Witness {
    std::string key, context;
    std::int64_t changed_us = 0;  ///< By the source's clock.
    std::int64_t expires_us = 0;  ///< 0 if the value does not expire.
};

/// Updates the witnesses with a page of the feed. In a snapshot, only the write times tell which changes are recent.
void note_witnesses(std::vector<Witness>& witnesses, std::span<const Entry> changes, bool is_in_snapshot,
                    std::int64_t clock_us);
/// Whether the state that the source has now came before the one that was witnessed.
bool has_gone_back(const Witness& witness, const Entry& now, client::TableKind kind, std::int64_t clock_us);

}  // namespace ashlar::cli::mirror
