// When a failed request is sent again, and after what pause. docs/client_author.md explains the rules.
#pragma once

#include <functional>
#include <optional>

#include "client/met_nodes.h"
#include "client/socket.h"

namespace ashlar::client {

/// 16 bytes by which nodes recognise a retry: the time in milliseconds, the letters "ms", and eight random bytes.
std::string new_request_id();

/// Exponential backoff with jitter.
struct Backoff {
    /// Pauses, for at least as long as a node has asked. Returns false when it is time to give up.
    bool wait(std::int64_t not_before_ms = 0);

    int attempts = 8;  ///< The attempts left, including the one that has just failed.
    std::function<bool()> is_cancelled = {};
    Clock::time_point deadline = Clock::time_point::max();
    std::int64_t pause_ms = 50;
};

enum class TableKind : std::uint8_t { unknown, keeps_siblings, latest_wins, serial };

/// Says in which kinds of table a request may be resent, with the same request ID, if it may already have been applied.
/// Current nodes never let a marked retry replace a newer write, so the kind of table matters only beside older ones.
enum class Resend : std::uint8_t {
    never,               ///< A CRDT operation, which another node would apply a second time.
    if_serial,           ///< An overwrite, whose second attempt could undo another client's write.
    unless_latest_wins,  ///< A write that replaces only what its causal context covers.
    as_remove,           ///< A remove with a causal context. It is like the previous kind, but needs later nodes.
    always,              ///< A read.
};

/// The state of one request across its attempts.
struct Retries {
    /// Returns whether to send the request again. If so, it has paused and has updated `options`.
    bool go_on(const Fault& fault, Backoff& backoff);
    bool may_resend() const;
    /// Whether all nodes that the client has met keep a retry of this write from replacing a newer one, in any table.
    bool nodes_check_retry() const;
    /// Call this once an attempt has its connection, which may lead to an older node. Throws if it must not be sent.
    void check_attempt() const;

    thrift::RequestOptions& options;
    Resend resend;
    const MetNodes* met = nullptr;  ///< It must be set before the first attempt.
    std::optional<TableKind> kind = {};
    /// Looks up `kind` when it is needed but not set. Returns nothing if the lookup should be repeated.
    std::function<std::optional<TableKind>()> look_up = {};
    std::optional<Fault> doubt = {};  ///< The first failure after which a write may have been applied.
};

}  // namespace ashlar::client
