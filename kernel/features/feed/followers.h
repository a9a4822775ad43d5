// Serves the call `changes`. Event loop only.
//
// A call makes one or more attempts to build a page. An attempt fetches the members' records, decides whether to begin
// a snapshot (gap_rules.h), lists the snapshot's next keys, and reads the page's keys. With nothing to deliver, the
// call waits for a write and tries again. Responses only mark a call as due, and pump() continues it.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "features/feed/expiry_clock.h"
#include "features/feed/later_epochs.h"
#include "features/feed/log_client.h"
#include "features/feed/page_builder.h"

namespace ashlar::feed {

class Followers final : private request::ReadListener {
public:
    /// The flag `is_stirring` is set to request another pump() when all reads of a call have finished.
    Followers(const Parts& parts, const Send& send, bool& is_stirring);

    /// Fails the request and returns true if its position is from an epoch that this node has not reached. Only other
    /// requests may be passed to serve().
    bool defers(const port::Turn& turn, const port::Request& request);
    void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request, Duration wait);
    void hear(Instant now, NodeId from, const LogResponse& response) { logs_.hear(now, from, response); }
    void hear(Instant now, NodeId from, const WriteNotice& notice);
    void lost(Instant now, NodeId node);
    /// Ends all waits, so that the followers call again and their permissions and positions are checked afresh.
    void end_waits(const port::Turn& turn);
    /// Ends the wait of the call with this ticket, if there is one, in the next pump().
    void abandon(port::Ticket ticket);
    /// Fails all calls, because the node is stopping.
    void close(const port::Turn& turn);

    void pump(const port::Turn& turn);
    Instant due() const { return timers_.empty() ? port::never : timers_.begin()->first; }
    std::size_t waiting() const { return calls_.size(); }

private:
    struct Call {
        enum class Stage : std::uint8_t { due, queued, fetching, listing, reading, idle };
        std::uint32_t id = 0;
        port::Ticket ticket;
        Position position;
        Epoch given_epoch;  ///< The epoch of the position that the client sent, or 0 if it sent none.
        bool is_from_now = false;
        bool waits = false;
        std::uint32_t limit = 0;
        Duration timeout{0};
        Instant began{0}, wait_until{0};

        Stage stage = Stage::due;
        Instant timer = port::never;
        Instant deadline{0};                ///< The deadline of the current attempt.
        Instant notified_at = port::never;  ///< When a write was first reported during the current attempt.
        /// This attempt may clear the position's gaps, because it began after anti-entropy had replicated the missed
        /// writes.
        bool may_heal = false;
        std::shared_ptr<Fetch> fetch;
        Token listed_through = 0;
        std::optional<Listing> listing;
        std::optional<Error> listing_failure;
        std::optional<PageBuilder> page;
        std::size_t reads = 0;      ///< The number of reads without a result.
        port::Followed idle_reply;  ///< The reply if the wait ends without a change.

        LogClient::Share share() const { return {position.table, position.tokens}; }
    };

    void advance(const port::Turn& turn, Call& call);
    void begin_attempt(const port::Turn& turn, Call& call, tables::ServedTable& table);
    void judge_logs(const port::Turn& turn, Call& call, tables::ServedTable& table);
    bool begin_snapshot(Call& call, tables::ServedTable& table);
    static Duration time_for_reads(Instant now, const Call& call);
    void list_keys(const port::Turn& turn, Call& call, tables::ServedTable& table);
    void read_keys(const port::Turn& turn, Call& call, tables::ServedTable& table);
    void finish_page(const port::Turn& turn, Call& call, tables::ServedTable& table);
    Duration lag_of_missing_logs(Instant now, const Call& call) const;
    void wait(Instant now, Call& call, const port::Followed& reply);
    void answer(const port::Turn& turn, Call& call, port::Followed followed,
                std::span<const port::ReplyItem> changes = {});
    void fail_call(const port::Turn& turn, Call& call, Error error);
    void end_attempt(Call& call);
    void end(Call& call);
    void end_abandoned_waits(Instant now);
    void look_at(Instant when, Call& call);
    Call* finish_read(port::Ticket ticket);

    WallTime expiry_time(const Now& now) const override { return expiry_clock_.read(now); }
    void found(port::Ticket ticket, const port::ReplyItem& item) override;
    void listed(port::Ticket ticket, std::span<const request::ScanPlace> keys,
                std::optional<request::ScanPlace> next) override;
    void failed(port::Ticket ticket, const Error& error) override;

    const Parts& parts_;
    bool& is_stirring_;
    LogClient logs_;
    LaterEpochs later_epochs_{parts_, logs_};
    ExpiryClock expiry_clock_;
    std::map<std::uint32_t, Call> calls_;
    std::set<std::pair<Instant, std::uint32_t>> timers_;
    std::set<std::pair<LogClient::Share, std::uint32_t>> by_share_;
    /// For each followed range, how long to wait for the other replicas to report the same write.
    std::map<LogClient::Share, Instant> gathering_;
    std::deque<std::uint32_t> queue_;  ///< Calls that wait until fewer attempts are running. Some may have ended.
    std::set<port::Ticket> abandoned_;
    std::uint32_t last_id_ = 0;
    std::size_t attempts_ = 0, reads_ = 0;  ///< The numbers of attempts and of key reads in progress.
    Instant next_expiry_{0};
    Meter::Counter &delivered_, &snapshots_;
};

}  // namespace ashlar::feed
