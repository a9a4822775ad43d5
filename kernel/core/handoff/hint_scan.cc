#include "handoff/hint_scan.h"

namespace ashlar::handoff {

Result<void> HintScan::walk() {
    ScanRange range;
    range.tokens = TokenRange{tables::hint_token, tables::hint_token};
    range.table = tables::hint_table;
    // The records of an owner follow the key that holds its node id and zeros.
    if (after_.empty() && owner_.value != 0) after_ = tables::encode_hint_key(tables::HintKey{owner_, EntryKey{}});
    if (!after_.empty()) {
        range.resume = true;
        range.after_token = tables::hint_token;
        range.after_table = tables::hint_table;
        range.after_key = after_;
    }
    auto cursor = snapshot_->scan(range);
    if (!cursor) return cursor.error();
    for (;;) {
        auto more = (*cursor)->next();
        if (!more && more.error().code == Code::corrupt) {
            incomplete_reason = more.error().detail;
            continue;  // behind the bad block
        }
        if (!more) return more.error();
        if (!*more) break;
        View where = (*cursor)->key().key;
        auto hint = tables::decode_hint_key(where);
        auto record = tables::decode_hint((*cursor)->entry());
        if (!hint) return fail(Code::corrupt, "corrupt hint record: invalid key");
        if (!record) return record.error();
        if (owner_.value != 0 && hint->owner != owner_) break;
        if (!record->open()) continue;
        if (hint->is_mark()) {
            if (owner_.value == 0) marks.push_back(Mark{hint->owner, hint->key.table, hint->key.token, record->bytes});
            continue;
        }
        Count& count = counts[hint->owner];
        ++count.entries;
        count.bytes += record->bytes;
        if (owner_.value == 0) continue;
        keep(*hint, where, record->pending);
        last.assign(where);
        if (open.size() >= most_.entries || bytes_ >= most_.bytes) return {};
    }
    ended = true;
    return {};
}

/// Counts and skips an entry that cannot be read, so that the other hints are still delivered.
void HintScan::keep(const tables::HintKey& hint, View where, std::uint64_t pending) {
    auto found = snapshot_->get(hint.key);
    if (!found) {
        ++unreadable;
        why = found.error().detail;
        return;
    }
    OpenHint out;
    out.where.assign(where);
    out.owner = hint.owner;
    out.token = hint.key.token;
    out.table = hint.key.table;
    out.key.assign(hint.key.key);
    if (found->state == Found::State::present) out.entry.assign(found->entry());
    out.pending = pending;
    bytes_ += out.entry.size();
    open.push_back(std::move(out));
}

}  // namespace ashlar::handoff
