// A *round* is one attempt to reach a quorum: the requests that a read or a write has sent, and their responses.
//
// Each stage that asks other nodes begins a new round, and so does a stage that is repeated after the ring has changed.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "port/turn.h"
#include "request/coordinator/operation/quorum.h"
#include "tables/replica_selection.h"

namespace ashlar::request {

/// A request that was sent to one replica, and its outcome.
struct ReplicaRequest {
    /// `lacks` means that the node answered a read but may be missing data, so its response does not count. A client's
    /// read may still use it for a degraded result (read/degraded_read.h).
    enum class State : std::uint8_t { waiting, yes, lacks, no };
    /// How long the request has been unanswered (silence.h). The operation may go on without a node that is `silent`.
    enum class Delay : std::uint8_t { timely, late, silent };
    tables::Target target;
    Instant sent;
    State state = State::waiting;
    Delay delay = Delay::timely;
    bool digest = false;      ///< The read asked only for the hash of the entry.
    bool is_covered = false;  ///< Another node has been asked because this one is slow, or none is left to ask.
    std::uint64_t hash = 0;   ///< The hash of the replica's entry, or 0 if it has none.
    NodeId relay = {};        ///< If set, the write was sent through this node and not yet directly.
    bool returned = false;    ///< The replica was recently down, so it counts only if too few others respond.
    bool finishes = false;    ///< The node may only replicate its copy of a forwarded write, not create it.
    bool is_unsent = false;   ///< The write waits for room in the send queue.
    Instant heard{0};         ///< When the replica last responded. It may send a hash first, then the entry.
    ring::Sides sides = ring::both_sides;  ///< With ReadOptions::both_rings, the rings in which the replica counts.

    bool is_waiting() const { return state == State::waiting; }
    bool is_silent() const { return delay == Delay::silent; }
};

/// The members of Round that own no memory to be reused.
struct RoundFields {
    Epoch term;     ///< The epoch of the last change of the key's replicas, sent with each request (epoch_fence.h).
    Error trouble;  ///< The error of the last replica that failed.
    /// The wait for other replicas after a recently restarted one has responded to a read.
    struct {
        Instant until = port::never;
        bool is_over = false;  ///< The responses of recently restarted replicas count.
    } returned_wait;
    /// A pause after a replica reported another epoch, or the wait for a serial table's leader.
    struct {
        Instant until = port::never;  ///< When the current stage starts over.
        Duration pause{0};            ///< The length of the last pause.
        bool has_passed_by = false;   ///< This round counts a node with another epoch as failed.
    } epoch_wait;
    Instant send_at = port::never;  ///< When the unsent requests of a write are tried again.
};

struct Round : RoundFields {
    Quorum quorum;
    std::vector<ReplicaRequest> asks;
    std::vector<tables::Target> candidates;  ///< The nodes that have not been asked yet, best first.

    /// Returns the unanswered request to this replica, or nullptr if there is none.
    ReplicaRequest* awaited(NodeId node) {
        const auto at = std::find_if(asks.begin(), asks.end(), [node](const ReplicaRequest& ask) {
            return ask.target.node == node && ask.is_waiting();
        });
        return at == asks.end() ? nullptr : &*at;
    }
    bool awaits_replicas() const {
        return std::any_of(asks.begin(), asks.end(), [](const ReplicaRequest& ask) { return ask.is_waiting(); });
    }
    /// Whether every request has been answered or is overdue, so that nothing better can be expected.
    bool awaits_only_silent() const {
        return std::none_of(asks.begin(), asks.end(),
                            [](const ReplicaRequest& ask) { return ask.is_waiting() && !ask.is_silent(); });
    }
    /// A node that was not asked can respond too, if it has taken over the address of a lost replica.
    bool has_asked(NodeId node) const {
        return std::any_of(asks.begin(), asks.end(),
                           [node](const ReplicaRequest& ask) { return ask.target.node == node; });
    }
};

}  // namespace ashlar::request
