// Fetches records from the change logs of the members, for all followers that call this node. Event loop only.
//
// A member whose log has been read to its end promises to report its next record. Until then, followers of the same
// tokens need not poll it, so the traffic grows with the number of writes and not with the size of the cluster.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "features/feed/parts.h"
#include "features/feed/position.h"

namespace ashlar::feed {

/// What one member's log holds after a cursor.
struct FetchedLog {
    enum class State : std::uint8_t { awaited, fetched, unreachable, not_ready };
    struct Record {
        std::uint64_t number = 0;
        Instant at;
        Bytes key;
    };
    State state = State::awaited;
    /// The fields of LogResponse.
    Epoch epoch;
    bool has_gap = false;
    bool is_gap_repaired = false;
    std::uint64_t next = 0, end = 0;
    Instant next_at{0};
    std::vector<Record> records;
    /// Until this time, the member will send a notice of its next record, so it need not be polled.
    Instant quiet_until{0};

    bool is_fetched() const { return state == State::fetched; }
};

/// The records fetched from all members of a position, in the order of Position::logs.
struct Fetch {
    std::vector<FetchedLog> logs;
    /// For each cursor that has passed an unreadable key (LogCursor::held), the records from that key up to the cursor,
    /// which are read again. This is empty if there is no such cursor.
    std::vector<FetchedLog> held;
    std::size_t awaited = 0;
};

class LogClient {
public:
    using Share = std::pair<TableId, TokenRange>;
    struct Options {
        std::uint32_t limit = 0;
        bool subscribes = false;
        bool trusts_notices = false;  ///< Skips the members that have promised to report their next write.
    };

    LogClient(const Parts& parts, const Send& send) : parts_(parts), send_(send) {}

    /// Requests records from the members. `on_complete` is called after the last response, possibly before the return.
    std::shared_ptr<Fetch> fetch(const port::Turn& turn, const Position& position, const Options& options,
                                 std::function<void()> on_complete);
    /// Stops waiting for the members that have not responded. Later fetches do not wait for them until they do.
    void give_up(Instant now, Fetch& fetch);

    void hear(Instant now, NodeId from, const LogResponse& response);
    /// Handles a member's notice of a write. A notice without a table applies to all tables and tokens.
    void hear(NodeId from, const WriteNotice& notice);
    void lost(NodeId node);
    bool has_promise(NodeId node) const;
    void forget_promises() { quiet_.clear(); }
    void drop_expired(Instant now);
    /// Returns the time since which this node has not read a member's log.
    Instant unread_since(NodeId node) const;

private:
    /// A range of a member's log that has no records for the followed tokens. The member has promised to report when it
    /// next appends a record for them.
    struct Quiet {
        std::uint64_t from = 0, end = 0;
        Epoch epoch;
        Instant until;
    };
    struct Pending {
        std::shared_ptr<Fetch> fetch;
        FetchedLog* log = nullptr;  ///< Points into `fetch`.
        NodeId node;
        Share share;
        std::uint64_t cursor = 0;
        Instant sent;
        std::function<void()> on_complete;
        /// If the records are being read again after an unreadable key (LogCursor::held), the cursor at which to stop.
        std::uint64_t until = 0;
    };
    void ask(const port::Turn& turn, LogRequest request, const Pending& pending);
    bool answer_from_promise(Instant now, const Share& share, const LogCursor& cursor, FetchedLog& log) const;
    void keep_promise(const Pending& pending, FetchedLog& log);
    static void finish(const Pending& pending, FetchedLog::State state);

    const Parts& parts_;
    const Send& send_;
    std::map<std::pair<NodeId, Share>, Quiet> quiet_;
    std::map<std::uint64_t, Pending> pending_;
    std::map<NodeId, Instant> silent_;   ///< Members that are not waited for, and when each is next asked.
    std::map<NodeId, Instant> read_at_;  ///< When each member's log was last read.
    Instant began_ = port::never;        ///< The time to report for logs that were never read.
    std::uint64_t requests_ = 0;
};

}  // namespace ashlar::feed
