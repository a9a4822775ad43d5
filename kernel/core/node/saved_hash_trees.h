// Saves the hash trees at a clean stop, and loads them at the next start.
//
// A saved tree is used only if nothing can have changed since (repair/hash_tree/tree_codec.h). Otherwise, and after
// every crash, all buckets are stale, and are scanned when they are next compared. The log says which. Loop only.
#pragma once

#include <functional>

#include "ashlar/storage_engine.h"
#include "ledger/changes.h"
#include "repair/hash_tree/tree_file.h"
#include "tables/catalogue.h"

namespace ashlar::node {

struct Parts;

class SavedHashTrees {
public:
    SavedHashTrees(const Parts& parts, repair::HashTrees& forest, port::Works& works, const ledger::Changes& changes)
        : parts_(parts), forest_(forest), works_(works), changes_(changes) {}

    /// Loads them. Call before anything is asked of the trees, or retired.
    void plant(const port::Turn& turn, const tables::Catalogue& catalogue);
    /// Saves them. Call after the last sync, before the stop is noted. Calls `then` in any case.
    void keep(const port::Turn& turn, std::function<void(const port::Turn&)> then);

private:
    repair::ValidityStamp bond(const port::Turn& turn) const;

    const Parts& parts_;
    repair::HashTrees& forest_;
    port::Works& works_;
    const ledger::Changes& changes_;
};

}  // namespace ashlar::node
