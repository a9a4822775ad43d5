// What a node offers to its modules. Each module takes only the interfaces that it needs:
//
//   Environment              settings, log, metrics and worker threads
//   Metadata                 reads the cluster metadata, the tables and the permissions
//   Peers                    knows the members, and sends to them
//   Storage                  reads this node's own data, and observes writes
//   request::InternalReads   reads a key from a quorum
//   request::ClientCalls     takes part in clients' requests
//
// Two wider interfaces serve special purposes, and are in internals.h. All references are valid for as long as the node
// exists, and only on the event loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "access/guard.h"
#include "ashlar/disk.h"
#include "ashlar/partitioner.h"
#include "base/background_pace.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "node/module.h"
#include "port/limits.h"
#include "port/works.h"
#include "request/coordinator/client_calls.h"
#include "request/coordinator/internal_reads.h"
#include "tables/replica_selection.h"
#include "tables/write_observer.h"

namespace ashlar::node {

struct Environment {
    const port::Limits& limits;
    Log& log;
    Meter& meter;
    port::Works& works;
    const WallTime& wall;  ///< The wall-clock time of the current step.
    std::uint64_t run_id;  ///< A random number drawn at this start.
    /// Says how far background work must slow down for clients.
    base::BackgroundPace& pace;
};

struct Metadata {
    const ledger::Changes& changes;
    tables::Catalogue& catalogue;
    access::Guard& guard;
    const Partitioner& partitioner;
    const ring::Replicators& replicators;

    const ledger::Agreed& agreed() const { return changes.state().agreed; }
};

struct Peers {
    member::Members& members;
    const tables::Health& health;

    /// Returns false if the node is unreachable or its send queue is full.
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message,
              port::Channel channel = port::Channel::link) const {
        return turn.effects.send(members.peer(to, channel), channel, message);
    }
};

struct Storage {
    StorageEngine& engine;  ///< Reports every change to the Merkle trees and to the observers.
    const std::string& engine_name;
    bool is_persistent;
    Disk* disk;  ///< Where backups read checkpoints, or nullptr if there are none.
    const tables::MissingRanges& missing;
    tables::WriteObservers& observers;  ///< Notified of every write. Modules register before the first step.
    /// Returns the latest time for which all data on this node is verified to be on the other replicas too.
    std::function<std::optional<Instant>()> in_sync_at;
};

}  // namespace ashlar::node
