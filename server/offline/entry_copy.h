// Copies all entries of one storage engine into an empty one, and verifies the copy.
//
// Versions, tombstones and request records are copied byte for byte. Only hints are rewritten, because they store the
// engine's sequence numbers. The functions block, and hold one batch of entries in memory.
#pragma once

#include <cstdint>
#include <functional>

#include "ashlar/storage_engine.h"
#include "node/entry_joiner.h"

namespace ashlar::server {

struct CopiedEntries {
    std::uint64_t entries = 0;
    std::uint64_t hints = 0;     ///< Included in `entries`.
    std::uint64_t checksum = 0;  ///< Covers the keys, the entries and their order.
};

/// A callback that is called often with the number of entries processed so far.
using EntryProgress = std::function<void(std::uint64_t)>;

/// Leaves out dropped tables and delivered hints. The copy is durable on success. An error says which of the two
/// engines failed.
Result<CopiedEntries> copy_entries(StorageEngine& source, StorageEngine& target, const node::DroppedTables& dropped,
                                   const EntryProgress& progress);

/// Fails with corrupt unless `target` holds exactly what was copied.
Result<void> verify_entries(StorageEngine& target, const CopiedEntries& copied, const EntryProgress& progress);

}  // namespace ashlar::server
