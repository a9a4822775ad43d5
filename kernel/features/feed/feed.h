// Watches and change feeds: connects their parts, and passes each event to the one that handles it. Event loop only.
//
//   As a replica                                         For a client
//   ChangeLogs     record the keys that were written     Watches     serve wait_for_write
//   LogServer      answers requests for those records    Followers   serve changes
//   Subscriptions  report the next write to other nodes
//
// docs/internals/protocols.md, "Watches and change feeds", explains why a follower misses nothing.
#pragma once

#include "feed/change_logs.h"
#include "feed/followers.h"
#include "feed/log_server.h"
#include "feed/subscriptions.h"
#include "feed/watches.h"

namespace ashlar::feed {

class Feed final : public tables::WaitingCalls, public tables::WriteObserver {
public:
    /// `wall` is the time of the node's present step.
    Feed(Parts parts, LogFiles* files, port::Works& works, Log& log, const WallTime& wall);

    /// Must be asked before a call that may wait is admitted. A node that lags behind may not know the follower's
    /// table or permissions yet, and a permanent error would end the follower.
    bool defers(const port::Turn& turn, const port::Request& request) { return followers_.defers(turn, request); }
    void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) override;
    void written(std::span<const Write> batch) override;
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message);
    void lost(const port::Turn& turn, NodeId peer);
    /// Must be called when the catalogue has the new state, and before the next write.
    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now);
    /// Discards the logs, because the disk is an outdated copy and they lack the records of a later run.
    void forget_logs();
    void pump(const port::Turn& turn);
    /// Whether pump() should be called without delay, because a read or a write has given it work.
    bool is_stirring() const { return is_stirring_; }
    Instant due() const { return std::min({subscriptions_.due(), watches_.due(), followers_.due()}); }
    /// Ends all calls and subscriptions. Writes are still recorded.
    void close(const port::Turn& turn);
    /// Saves the change logs for the next start. No write may follow.
    void seal(const port::Turn& turn, ChangeLogs::Then then) {
        logs_.seal(turn, parts_.changes.state(), std::move(then));
    }

private:
    bool send(const port::Turn& turn, NodeId to, const wire::Message& message);
    void update_activity() { is_active = logs_.any() || subscriptions_.has_watches(); }

    const Parts parts_;
    const WallTime& wall_;
    bool is_stirring_ = false;  ///< Work may be due that the node's timers do not know of yet.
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
