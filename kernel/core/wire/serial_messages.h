// What nodes say about the keys of serial tables, on the peer link, since protocol 11. Included by message.h.
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "wire/increment.h"
#include "wire/ref.h"
#include "wire/wait.h"

namespace ashlar::wire {

/// A client's request, for the leader of its key.
struct SerialRequest {
    enum class Kind : std::uint8_t { get, put, remove, settle, increment };
    /// What must be there for a write to be made.
    enum class Expects : std::uint8_t {
        anything,
        nothing,
        version,  ///< the value that `writer` and `time` name
        gap,      ///< nothing, and no tombstone later than `written`
    };
    Ref ref;
    Epoch term;
    Kind kind = Kind::get;
    EntryKey key;
    View value;
    Expects expects = Expects::anything;
    std::uint64_t writer = 0;
    WallTime time{0};
    RequestId request;
    bool repeated = false;  ///< an earlier try may have reached a leader, or may yet
    bool without_value = false;
    Duration ttl{0};
    WallTime expires{0};  ///< given: exactly then, whatever `ttl` says
    WallTime written{0};  ///< given: the value is stored again, and its time is at least that
    Duration left{0};
    Increment increment = {};  ///< only sent with Kind::increment
};
struct SerialResponse {
    enum class Outcome : std::uint8_t {
        done,
        refused,    ///< what it expects is not there, or it was settled: it is not made
        failed,     ///< for the fault, which the client is told
        again,      ///< terms or ballots differed: ask again in a moment
        elsewhere,  ///< this node cannot lead now: ask the next owner
        working,    ///< no outcome yet, but the leader is there
    };
    Ref ref;
    Outcome outcome = Outcome::done;
    Fault fault;
    bool may_have_landed = false;
    bool found = false;  ///< the key has a value; of a write that is done: had one
    // The value that is there, or the one that a put has stored. Time 0: none.
    View value;
    std::uint64_t writer = 0;
    WallTime time{0};
    WallTime expires{0};
    std::uint32_t answered = 0, synced = 0, replicas = 0;
    IncrementResult result = {};  ///< of an increment, or of the increment that a settle has found
    Waited waited = {};
};

/// A leader asks an owner for its promise, and for what it holds. The sender is the node of the ballot.
struct SerialRead {
    enum class Wants : std::uint8_t {
        promise,  ///< only that
        entry,
        synced_entry,  ///< answered once what it holds is on its disk
    };
    Ref ref;
    Epoch term;
    std::uint64_t round = 0;
    EntryKey key;
    Wants wants = Wants::promise;
    std::uint64_t digest = 0;  ///< kit::hash64 of what the leader holds; 0: nothing
    Duration left{0};
};
/// Answered once it is on the disk.
struct SerialWrite {
    Ref ref;
    Epoch term;
    std::uint64_t round = 0;
    EntryKey key;
    View entry;
};
/// An owner's answer to both.
struct SerialVote {
    Ref ref;
    Fault fault;
    std::uint64_t promised = 0;  ///< given: it was refused for a promise with this round
    bool same = false;           ///< of a read: it holds what the leader does
    View entry;                  ///< else this; empty: nothing
    bool complete = false;       ///< reads are asked of it, and it lacks nothing of the partition
    bool synced = false;
    Waited waited = {};
};

}  // namespace ashlar::wire
