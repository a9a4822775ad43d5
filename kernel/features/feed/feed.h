// Watches and change feeds: connects their parts, and passes each event to the one that handles it. Event loop only.
//
//   As a replica                                         For a client
//   ChangeLogs     record the keys that were written     Watches     serve wait_for_write
//   LogServer      answers requests for those records    Followers   serve changes
//   Subscriptions  report the next write to other nodes
//
// docs/internals/protocols.md, "Watches and change feeds", explains why a follower misses nothing.
#pragma once

#include "features/feed/change_logs.h"
#include "features/feed/followers.h"
#include "features/feed/log_server.h"
#include "features/feed/subscriptions.h"
#include "features/feed/watches.h"

namespace ashlar::feed {

class Feed final : public node::Module, public request::WaitingCalls, public tables::WriteObserver {
public:
    /// `files` must be loaded already. If it is nullptr, the change logs stay in memory.
    Feed(Parts parts, LogFiles* files);

    /// Tells a follower to retry if its position is from an epoch that this node has not reached. The node may not know
    /// the table or permissions yet, and a permanent error would make the follower give up.
    bool defers(const port::Turn& turn, const port::Request& request) override {
        return followers_.defers(turn, request);
    }
    void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) override;
    void abandon(port::Ticket ticket) { followers_.abandon(ticket); }
    void written(std::span<const Write> batch) override;
    /// Only change logs need every write. A watch has been notified by the replica from which the entries are copied.
    bool needs_writes(TableId table, const TokenRange& tokens) override;
    wire::MessageTypes messages() const override {
        return wire::types_of<LogRequest, LogResponse, WatchRequest, WatchResponse, WriteNotice>();
    }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId peer) override;
    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    /// Discards the change logs, because a disk that was restored from a copy lacks the later records.
    void disk_is_outdated() override;
    void pump(const port::Turn& turn) override;
    Instant due() const override { return std::min({subscriptions_.due(), watches_.due(), followers_.due()}); }
    /// Ends all calls and subscriptions. Writes are still recorded.
    void close(const port::Turn& turn) override;
    /// Saves the change logs for the next start.
    void seal(const port::Turn& turn, Then then) override { logs_.seal(turn, parts_.changes.state(), std::move(then)); }

private:
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message);
    void update_activity() { is_active = logs_.any() || subscriptions_.has_watches(); }

    const Parts parts_;
    const Send send_;
    ChangeLogs logs_;
    Subscriptions subscriptions_{send_};
    LogServer server_{parts_, send_, logs_, subscriptions_};
    Watches watches_{parts_, send_};
    Followers followers_{parts_, send_, is_stirring_};
    bool is_closed_ = false;
    Meter::Counter &waiting_, &refused_, &messages_;
};

}  // namespace ashlar::feed
