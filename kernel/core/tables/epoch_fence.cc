#include "tables/epoch_fence.h"

#include "kit/text.h"

namespace ashlar::tables {

Result<void> EpochFence::compare(const port::Turn& turn, NodeId from, Epoch asked, Epoch mine) const {
    if (asked == mine) return {};
    if (asked < mine) {
        if (exchange_ != nullptr) exchange_->give(turn, from);
        return fail(Code::conflict,
                    kit::text("epoch ", asked.value, " is outdated; this node is at epoch ", mine.value));
    }
    if (exchange_ != nullptr) exchange_->catch_up(turn, from);
    return fail(Code::conflict,
                kit::text("this node is at epoch ", mine.value, " and is catching up to epoch ", asked.value));
}

Result<void> EpochFence::admit_epoch(const port::Turn& turn, NodeId from, Epoch asked) const {
    return compare(turn, from, asked, catalogue_.ring()->epoch);
}

Result<ServedTable*> EpochFence::admit(const port::Turn& turn, NodeId from, Epoch asked, TableId table,
                                       const TokenRange& tokens) const {
    const Epoch mine = catalogue_.term(tokens);
    if (auto same = compare(turn, from, asked, mine); !same) return same.error();
    ServedTable* served = catalogue_.find(table);
    // During rebalancing, two nodes can agree on a partition's replicas although one has missed the creation or the
    // drop of the table. This node therefore fetches the other's metadata, and the sender retries.
    if (served == nullptr && catalogue_.topology().moves()) {
        if (exchange_ != nullptr) exchange_->catch_up(turn, from);
        return fail(Code::conflict,
                    kit::text("this node is at epoch ", mine.value, " and is catching up to epoch ", asked.value));
    }
    if (served == nullptr) return fail(Code::not_found, kit::text("there is no table ", table.value, " in this epoch"));
    return served;
}

}  // namespace ashlar::tables
