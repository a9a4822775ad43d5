#include "tables/entry_check.h"

#include "kit/text.h"

namespace ashlar::tables {

Result<void> EntryCheck::check(const port::Turn& turn, const ServedTable& table, View entry) {
    const LoadedResolver& resolver = table.resolver;
    if (auto fit = resolver.resolver->check(entry); !fit || !resolver.stamps_decide()) return fit;
    if (auto opened = resolver.resolver->read(entry, turn.now.wall, reading_); !opened) return opened;
    clock_.observe(reading_, turn.now.wall);
    return {};
}

Result<void> EntryCheck::check(const port::Turn& turn, TableId id, View entry) {
    if (const ServedTable* table = catalogue_.find(id)) return check(turn, *table, entry);
    return fail(Code::not_found, kit::text("there is no table ", id.value, " in this epoch"));
}

}  // namespace ashlar::tables
