// Answers the requests of other nodes, and of this one, for the records of a change log. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "features/feed/change_logs.h"
#include "features/feed/subscriptions.h"

namespace ashlar::feed {

class LogServer {
public:
    LogServer(const Parts& parts, const Send& send, ChangeLogs& logs, Subscriptions& subscriptions)
        : parts_(parts), send_(send), logs_(logs), subscriptions_(subscriptions) {}

    void hear(const port::Turn& turn, NodeId from, const LogRequest& request);
    /// Forgets which records anti-entropy has replicated, because some logs may have been started afresh.
    void forget_repairs();
    void close() { is_closed_ = true; }

private:
    /// Tracks how far into one change log anti-entropy has replicated the writes.
    struct Repairs {
        std::uint64_t through = 0;  ///< The writes before this cursor have reached all replicas.
        std::optional<std::pair<Instant, std::uint64_t>> awaited;  ///< The next `through`, once repair passes the time.
    };
    bool is_repaired(Instant now, TableId table, const ChangeLog& log, std::uint64_t gap_end);
    void refuse(const port::Turn& turn, NodeId from, wire::Ref ref, const Error& error);

    const Parts& parts_;
    const Send& send_;
    ChangeLogs& logs_;
    Subscriptions& subscriptions_;
    std::map<TableId, Repairs> repairs_;
    std::size_t loading_ = 0;
    bool is_closed_ = false;
};

}  // namespace ashlar::feed
