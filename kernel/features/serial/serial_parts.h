// The components that SerialLeader and SerialOwner share.
#pragma once

#include "features/serial/messages.h"
#include "features/serial/promises.h"
#include "features/serial/record_history.h"
#include "features/serial/silent_nodes.h"
#include "member/members.h"
#include "port/works.h"
#include "request/memory_pools.h"
#include "tables/epoch_fence.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"
#include "tables/replica_selection.h"

namespace ashlar::serial {

struct SerialParts {
    tables::Catalogue& catalogue;
    const tables::EpochFence& fence;
    SerialPromises& promises;
    SilentNodes& silent;
    RecordHistory& history;
    StorageEngine& engine;
    port::Works& works;
    tables::GroupCommit& syncs;
    tables::HintStore& hints;
    member::Members& members;
    const tables::Health& health;
    const port::Limits& limits;
    request::MemoryPools& memory;

    /// Returns false if the node is unreachable or its send queue is full.
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message) const {
        return turn.effects.send(members.peer(to, port::Channel::link), port::Channel::link, message);
    }
    /// Returns the serial table that another node's message refers to. Fails unless both nodes are in the same epoch.
    Result<tables::ServedTable*> admit(const port::Turn& turn, NodeId from, Epoch term, TableId id) const {
        if (auto same = fence.admit_serial_term(turn, from, term); !same) return same.error();
        tables::ServedTable* table = catalogue.find(id);
        if (table != nullptr && table->is_serial()) return table;
        return fail(Code::not_found, "there is no such serial table in this epoch");
    }
};

}  // namespace ashlar::serial
