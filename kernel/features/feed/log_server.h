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
    /// Forgets how far into each log anti-entropy has replicated the writes, because some logs may have been replaced.
    void forget_repairs();
    void close() { is_closed_ = true; }

private:
    /// Tracks how far into one change log anti-entropy has replicated the writes.
    struct Repairs {
        std::uint64_t through = 0;  ///< The writes before this cursor have reached all replicas.
        /// A time, and the end of the log at that time. That cursor becomes `through` once anti-entropy has verified
        /// all data as of the time.
        std::optional<std::pair<Instant, std::uint64_t>> awaited;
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
