// Merges two entries of a key for the storage engine, by calling the conflict resolver that the entries' tag names.
//
// The host creates it before the engine. It is immutable, so any thread may use it. It fails with corrupt if an entry
// has an unknown tag, or if two entries of one key have different tags.
//
// A dropped table is the exception. Its entries stay in the engine's log and files for a while, and its resolver may
// have been uninstalled by then. They are never read, so joining them succeeds without the resolver.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/host.h"
#include "ledger/agreed.h"
#include "tables/deduplicating_resolver.h"

namespace ashlar::node {

/// The tables that had been dropped when the node started. Table IDs are never reused.
struct DroppedTables {
    std::uint32_t last_created = 0;  ///< The highest ID that any table has had.
    std::vector<TableId> remaining;  ///< The tables that still exist.

    static DroppedTables of(const ledger::Agreed& agreed);
    bool contains(TableId table) const;
};

class EntryJoiner final : public Joiner {
public:
    /// `resolvers` is keyed by plugin name. The resolvers must outlive the joiner.
    explicit EntryJoiner(const std::map<std::string, ConflictResolver*>& resolvers, DroppedTables dropped = {});

    Result<Bytes> join(TableId table, View a, View b) const noexcept override;
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override;

private:
    Result<const tables::DeduplicatingResolver*> resolver_of(TableId table, View entry) const;
    std::map<std::uint32_t, tables::DeduplicatingResolver> by_tag_;
    DroppedTables dropped_;
};

}  // namespace ashlar::node
