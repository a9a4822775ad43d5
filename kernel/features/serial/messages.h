// The messages of serial tables. They use the peer link.
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "kit/request_id.h"
#include "wire/increment.h"
#include "wire/module_message.h"
#include "wire/ref.h"
#include "wire/wait.h"

namespace ashlar::serial {

/// A client's request, for the leader of its key.
struct SerialRequest {
    enum class Kind : std::uint8_t { get, put, remove, settle, increment };
    /// The condition that the key must meet for a write to be applied.
    enum class Expects : std::uint8_t {
        anything,
        nothing,
        version,  ///< The key has the version that `writer` and `time` identify.
        gap,      ///< The key has no value, and no tombstone later than `written`.
    };
    wire::Ref ref;
    Epoch term;
    Kind kind = Kind::get;
    EntryKey key;
    View value;
    Expects expects = Expects::anything;
    std::uint64_t writer = 0;
    WallTime time{0};
    RequestId request;
    bool repeated = false;  ///< An earlier attempt may have reached a leader, or may still arrive.
    bool without_value = false;
    Duration ttl{0};
    WallTime expires{0};  ///< If set, the exact expiry time, which overrides `ttl`.
    WallTime written{0};  ///< If set, the value is being restored, and gets at least this timestamp.
    Duration left{0};
    wire::Increment increment = {};  ///< Sent only with Kind::increment.
    WallTime copied_until{0};        ///< Since protocol 18. Use copy_horizon() to read it.

    /// For the copy of a key from another table, returns the time up to which the requests that the copy reflects are
    /// dated. Releases before 0.16.0 give that time in a marked request ID. Returns 0 for any other request.
    WallTime copy_horizon() const {
        return copied_until.us == 0 && kit::is_copy_id(request) ? kit::time_of(request) : copied_until;
    }
    bool is_copy() const { return copy_horizon().us != 0; }
    static const wire::MessageType type;
};
struct SerialResponse {
    enum class Outcome : std::uint8_t {
        done,
        refused,    ///< Not applied: the condition failed, or a `settle` call has cancelled the write.
        failed,     ///< The request has failed with `fault`, which goes to the client.
        again,      ///< The epochs or ballots differed, so the sender should retry shortly.
        elsewhere,  ///< This node cannot lead now, so the sender should ask the next replica.
        working,    ///< The leader is alive, but has no outcome yet.
    };
    wire::Ref ref;
    Outcome outcome = Outcome::done;
    wire::Fault fault;
    bool may_have_landed = false;
    bool found = false;  ///< The key has a value or, for a write that was applied, had one before.
    // The key's current version, or the one that a put has stored. `time` is 0 if there is none.
    View value;
    std::uint64_t writer = 0;
    WallTime time{0};
    WallTime expires{0};
    std::uint32_t answered = 0, synced = 0, replicas = 0;
    wire::IncrementResult result = {};  ///< The result of an increment, also when `settle` finds one.
    wire::Waited waited = {};
    WallTime removed{0};  ///< Since protocol 18: for a get of a removed key, the time of its tombstone.

    /// These functions encode and decode the failure that the key has recorded a different write under the request's
    /// ID, so that no attempt of this one can be applied. Nodes before protocol 18 recognise it by `found`.
    static SerialResponse id_reused();
    bool is_id_reused() const { return outcome == Outcome::failed && found; }
    static const wire::MessageType type;
};

/// Asks a replica to promise the sender's ballot, and optionally to return its entry.
struct SerialRead {
    enum class Wants : std::uint8_t {
        promise,  ///< Only the promise is wanted.
        entry,
        synced_entry,  ///< The replica responds once its entry is on disk.
    };
    wire::Ref ref;
    Epoch term;
    std::uint64_t round = 0;
    EntryKey key;
    Wants wants = Wants::promise;
    std::uint64_t digest = 0;  ///< The kit::hash64 of the leader's entry, or 0 if it has none.
    Duration left{0};
    static const wire::MessageType type;
};
/// Asks a replica to store an entry. The replica responds once the entry is on disk.
struct SerialWrite {
    wire::Ref ref;
    Epoch term;
    std::uint64_t round = 0;
    EntryKey key;
    View entry;
    static const wire::MessageType type;
};
/// A replica's response to a SerialRead or a SerialWrite.
struct SerialVote {
    wire::Ref ref;
    wire::Fault fault;
    std::uint64_t promised = 0;  ///< If not 0, the replica refused because it has promised this higher round.
    bool same = false;           ///< For a read, the replica holds the same entry as the leader.
    View entry;                  ///< The replica's entry if it differs from the leader's, or empty if it has none.
    bool complete = false;       ///< The replica serves reads of the partition, and has all of its data.
    bool synced = false;
    wire::Waited waited = {};
    static const wire::MessageType type;
};

}  // namespace ashlar::serial
