#include "server/inspect/key_lookup.h"

#include "tables/hint_record.h"

namespace ashlar::server {

Result<void> KeyLookup::look() {
    const EntryKey key{token_, table_, key_};
    auto found = snapshot_->get(key);
    if (!found) return found.error();
    if (found->state == Found::State::present) entry.assign(found->entry());
    for (NodeId owner : owners_) {
        const Bytes where = tables::encode_hint_key(tables::HintKey{owner, key});
        auto record = snapshot_->get(EntryKey{tables::hint_token, tables::hint_table, where});
        if (!record) return record.error();
        if (record->state != Found::State::present) continue;
        auto hint = tables::decode_hint(record->entry());
        if (!hint) return hint.error();
        if (hint->open()) owes.push_back(owner);
    }
    return {};
}

}  // namespace ashlar::server
