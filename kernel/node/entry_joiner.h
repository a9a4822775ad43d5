// The joiner that storage engines merge entries with: passes them to the resolver named by their tag.
//
// The host makes it before the engine. Immutable, any thread. Fails with corrupt if an entry has no known tag, or if
// two entries of one key have different ones.
#pragma once

#include <map>
#include <string>

#include "ashlar/conflict_resolver.h"
#include "ashlar/host.h"
#include "tables/deduplicating_resolver.h"

namespace ashlar::node {

class EntryJoiner final : public Joiner {
public:
    /// By plugin name. The resolvers must outlive the joiner.
    explicit EntryJoiner(const std::map<std::string, ConflictResolver*>& resolvers);

    Result<Bytes> join(TableId table, View a, View b) const noexcept override;
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override;

private:
    Result<const tables::DeduplicatingResolver*> resolver_of(TableId table, View entry) const;
    std::map<std::uint32_t, tables::DeduplicatingResolver> by_tag_;
};

}  // namespace ashlar::node
