// The receiver of an operation's result: a client, a batch, the node that forwarded a write, or a module.
#pragma once

#include <optional>
#include <span>

#include "kit/invariant.h"
#include "port/turn.h"

namespace ashlar::request {

struct Operation;

/// A position in the order of a scan. With an empty key, it lies before all keys of its token.
struct ScanPlace {
    Token token = 0;
    Bytes key;
    bool operator==(const ScanPlace&) const = default;
};

/// Exactly one of reply(), refuse() and listed() is called for each operation. None of them ends the operation.
class ReplyTarget {
public:
    virtual void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) = 0;
    virtual void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) = 0;
    /// Replaces reply() for a scan with ReadOptions::lists_keys. The scan continues at `next`, unless it has reached
    /// the end of the table.
    virtual void listed(port::Ticket ticket, std::span<const ScanPlace> keys, std::optional<ScanPlace> next) {
        kit::invariant(false, "only a target that lists keys asks for a list");
    }
    /// Returns the time by which a read decides whether a value has expired.
    virtual WallTime expiry_time(const Now& now) const { return now.wall; }

protected:
    ~ReplyTarget() = default;
};

/// Options for the internal reads of modules that need more than a client's get or scan guarantees.
struct ReadOptions {
    /// While a partition is being handed over, reads a quorum of its old replicas and one of its new replicas.
    /// Otherwise a write that only the new replicas hold would be missed now, and appear later without notice.
    bool both_rings = false;
    /// If only part of the quorum holds the result, the read first writes it to a quorum, so that one failure cannot
    /// undo it. The read fails if that write does.
    bool writes_back = false;
    /// The key may exceed limits.entry_bytes, because a node with a higher limit may have accepted it.
    bool any_key_size = false;
    /// A scan returns only keys, and includes those that seem to be removed.
    bool lists_keys = false;
};

}  // namespace ashlar::request
