// Tracks the longest wait of one request, such as for the disk or the network, so that the slow log can name the cause.
//
// All times are those of the current turn, so nothing here reads a clock. Waits of up to a millisecond are ignored at
// the cost of one comparison. Consecutive waits for the same thing add up. The part of a wait during which this node's
// event loop was stalled counts as a stall. As in wire::Wait, the node ID 0 stands for this node.
#pragma once

#include "member/members.h"
#include "port/turn.h"
#include "tables/group_commit.h"
#include "wire/wait.h"

namespace ashlar::request {

class Waits {
public:
    /// Starts tracking a request that spent the time `unread` in its socket before this turn.
    void begin(Instant now, Duration unread) {
        arrived_.us = now.us - unread.us;
        idle_since_ = now;
        if (unread.us != 0) longest_ = {wire::WaitCause::stall, {}, {}, unread};
    }
    /// Starts tracking a message from another node. If it arrived during a stall of the event loop, the exact time is
    /// unknown, so the whole stall counts as waiting. The sender later caps that at the round trip that it measured.
    void begin_heard(const port::Turn& turn) {
        const Instant now = turn.now.steady;
        longest_ = {};
        begin(now, turn.stall.has_backlog(now) ? now - turn.stall.began : Duration{0});
    }

    /// Records a wait that began at `since` and ends now.
    void note(const port::Turn& turn, Instant since, wire::WaitCause cause, NodeId node = {}, NodeId from = {}) {
        if (turn.now.steady.us - since.us > ignored.us) note_long(turn, since, {cause, node, from}, {});
    }
    /// Records a wait for a sync on this node, `self`. The part that fell into `pause` counts as a write slowdown, and
    /// the remainder is attributed to `rest`.
    void note_sync(const port::Turn& turn, Instant since, const tables::WritePause& pause, NodeId self,
                   wire::WaitCause rest = wire::WaitCause::disk) {
        if (turn.now.steady.us - since.us > ignored.us) note_long_sync(turn, since, pause, self, rest);
    }
    /// Notes a wait that began when the previous one ended.
    void note_since_last(const port::Turn& turn, wire::WaitCause cause) { note(turn, idle_since_, cause); }
    /// Records a round trip in which the other node reports the waits `theirs`. The remainder counts as network time.
    void note_response(const port::Turn& turn, Instant sent, NodeId from, const wire::Waited& theirs,
                       const member::Members& members) {
        if (turn.now.steady.us - sent.us > ignored.us) note_long_response(turn, sent, from, theirs, members);
    }
    /// Records the longest wait of a sub-request, such as a scan segment, that has just finished.
    void include(const port::Turn& turn, const Waits& part);

    Instant arrived() const { return arrived_; }
    Instant idle_since() const { return idle_since_; }
    const wire::Wait& longest() const { return longest_; }
    /// Returns the waits to report in a response that is sent now.
    wire::Waited account(const port::Turn& turn) const {
        if (longest_.cause == wire::WaitCause::none) return {};
        return {longest_, turn.now.steady - arrived_};
    }

private:
    static constexpr Duration ignored = milliseconds(1);

    void note_long(const port::Turn& turn, Instant since, wire::Wait rest, const wire::Waited& theirs);
    void note_long_response(const port::Turn& turn, Instant sent, NodeId from, const wire::Waited& theirs,
                            const member::Members& members);
    void note_long_sync(const port::Turn& turn, Instant since, const tables::WritePause& pause, NodeId self,
                        wire::WaitCause rest);
    void add(Instant since, const wire::Wait& wait);

    Instant arrived_{0};
    Instant idle_since_{0};  ///< The end of the last wait that was noted.
    wire::Wait longest_;
};

}  // namespace ashlar::request
