// Finds the stalls of the event loop from the clock readings that the loop takes anyway. This is a plain value.
//
// A stall is a turn that took long, or a sleep that lasted longer than planned because the process was paused,
// throttled or swapped out. To notice the second kind, a loop that has served requests lately sleeps only in short
// naps.
#pragma once

#include <algorithm>
#include <array>

#include "port/event.h"

namespace ashlar::host {

class StallWatch {
public:
    /// Shorter stalls are not noticed. It is also the length of a nap.
    static constexpr Duration least = milliseconds(5);
    /// For this long after a request, the loop naps.
    static constexpr Duration alert_for = seconds(10);

    /// The current turn serves a client or another node's request.
    void serves_request() { alert_until_.us = turn_began_.us + alert_for.us; }
    /// The loop is about to sleep until `alarm`. Returns when it must wake up.
    [[gnu::always_inline]] Instant sleep(Instant now, Instant alarm) {
        turn_ended_ = now;
        return sleep_again(now, alarm);
    }
    /// The same after a nap that ended in time.
    Instant sleep_again(Instant now, Instant alarm) {
        slept_at_ = now;
        wake_at_ = alarm;
        if (now.us < alert_until_.us && now.us + least.us < alarm.us) wake_at_.us = now.us + least.us;
        return wake_at_;
    }
    /// A signal ended the sleep. Linux does that when a stopped or frozen process continues, so the process may have
    /// been paused for the whole sleep.
    void interrupted() { wake_at_ = slept_at_; }
    bool is_late(Instant now) const { return now - std::max(wake_at_, slept_at_) >= least; }

    /// Returns false if no stall can have preceded the turn. Otherwise the caller must call look_back().
    bool begin_turn(Instant now) {
        if (now.us - turn_began_.us >= least.us) return true;
        turn_began_ = now;
        return false;
    }
    /// Returns the long turn and the long sleep before this turn. Either may be empty.
    std::array<port::Stall, 2> look_back(Instant now);

    /// Whether data that is read in this turn may have waited for long, because the loop was recently stalled or idle.
    bool may_have_backlog() const { return turn_began_.us < backlog_until_.us; }
    /// Returns how long such data can have waited for a stall that was noticed.
    Duration backlog_age() const {
        return latest_.has_backlog(turn_began_) ? turn_began_ - latest_.began : Duration{0};
    }

private:
    Instant turn_began_{0};
    // These describe the last sleep, which may have been before an earlier turn.
    Instant turn_ended_{0};
    Instant slept_at_{0};
    Instant wake_at_{0};
    Instant alert_until_{0};
    Instant backlog_until_{0};
    port::Stall latest_;
};

inline std::array<port::Stall, 2> StallWatch::look_back(Instant now) {
    constexpr Duration backlog_least = milliseconds(2), backlog_most = milliseconds(50);
    const Instant before = turn_began_;
    turn_began_ = now;
    std::array<port::Stall, 2> found{};
    if (before.us == 0) return found;
    backlog_until_ = now + std::clamp(Duration{(now - before).us / 8}, backlog_least, backlog_most);
    const bool slept = turn_ended_ >= before;
    const Instant ended = slept ? turn_ended_ : now;
    if (ended - before >= least) latest_ = found[0] = {before, ended};
    if (slept && is_late(now)) latest_ = found[1] = {std::max(wake_at_, slept_at_), now};
    return found;
}

}  // namespace ashlar::host
