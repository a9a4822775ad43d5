#include "node/entry_joiner.h"

#include <algorithm>
#include <utility>

#include "kit/entry.h"
#include "kit/text.h"
#include "tables/hint_record.h"

namespace ashlar::node {

DroppedTables DroppedTables::of(const ledger::Agreed& agreed) {
    DroppedTables dropped{agreed.last_table, {}};
    for (const port::Table& table : agreed.tables) dropped.remaining.push_back(table.id);
    return dropped;
}

bool DroppedTables::contains(TableId table) const {
    return table.value != 0 && table.value <= last_created && std::ranges::find(remaining, table) == remaining.end();
}

EntryJoiner::EntryJoiner(const std::map<std::string, ConflictResolver*>& resolvers, DroppedTables dropped)
    : dropped_(std::move(dropped)) {
    for (const auto& [name, resolver] : resolvers) by_tag_.try_emplace(kit::resolver_tag(name), *resolver);
}

Result<const tables::DeduplicatingResolver*> EntryJoiner::resolver_of(TableId table, View entry) const {
    auto at = by_tag_.find(kit::tag_of(entry));
    if (at != by_tag_.end()) return &at->second;
    return fail(Code::corrupt, kit::text("an entry of table ", table.value, " (", entry.size(),
                                         " bytes) needs a conflict resolver that is not loaded"));
}

Result<Bytes> EntryJoiner::join(TableId table, View a, View b) const noexcept {
    if (table == tables::hint_table) return tables::join_hints(a, b);
    auto resolver = resolver_of(table, a);
    if (!resolver && dropped_.contains(table)) return Bytes(std::max(a, b));
    if (!resolver) return resolver.error();
    if (kit::tag_of(a) != kit::tag_of(b)) {
        return fail(Code::corrupt, kit::text("two entries for the same key in table ", table.value,
                                             " have different conflict resolvers"));
    }
    return (*resolver)->join(a, b);
}

Result<Bytes> EntryJoiner::settle(TableId table, View entry, const Keep& keep) const noexcept {
    if (table == tables::hint_table) {
        auto hint = tables::decode_hint(entry);
        if (!hint) return hint.error();
        return hint->open() ? Bytes(entry) : Bytes();
    }
    auto resolver = resolver_of(table, entry);
    if (!resolver) return resolver.error();
    return (*resolver)->settle(entry, keep);
}

}  // namespace ashlar::node
