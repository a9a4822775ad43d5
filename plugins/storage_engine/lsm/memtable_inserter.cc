#include "memtable_inserter.h"

namespace ashlar::lsm {

Result<void> MemtableInserter::prepare(Memtable& memtable, std::span<const Write> batch, Sequence first,
                                       const RangeTombstones& range_tombstones, Sequence seen, Sequence loaded_at) {
    // What was applied since lies in this memtable, and nothing was loaded since.
    const bool saw_the_others = seen != 0 && memtable.first() <= seen + 1 && loaded_at <= seen;
    nodes_.clear();
    for (const Write& write : batch) {
        Memtable::Node* node = memtable.claim(write.key);
        Memtable::Held*& pending = Memtable::pending(node);
        const Memtable::Held* held = pending != nullptr ? pending : Memtable::visible(node, first, range_tombstones);
        Sequence sequence = first + nodes_.size();
        if (held == nullptr || held->sequence <= seen) {
            pending = memtable.make(sequence, write.entry, saw_the_others);
        } else {
            auto joined = joiner_.join(write.key.table, held->entry(), write.entry);
            if (!joined) {
                for (Memtable::Node* begun : nodes_) Memtable::pending(begun) = nullptr;
                return joined.error();
            }
            pending = memtable.make(sequence, *joined, held->is_whole(loaded_at));
        }
        nodes_.push_back(node);
    }
    return {};
}

void MemtableInserter::publish(Memtable& memtable) {
    for (Memtable::Node* node : nodes_) {
        Memtable::Held*& pending = Memtable::pending(node);
        if (pending == nullptr) continue;  // the same key stood earlier in the batch
        memtable.publish(node, pending);
        pending = nullptr;
    }
    nodes_.clear();
}

}  // namespace ashlar::lsm
