// Detects stalls of the event loop. It makes no system calls, but uses the clock readings that the loop takes anyway.
//
// A stall is a turn (one iteration of the loop) that took long, or a sleep that lasted longer than planned because the
// process was paused, throttled or swapped out. To detect the second kind, a loop that has recently served requests
// splits its sleep into short intervals, called naps.
#pragma once

#include <algorithm>
#include <array>

#include "port/event.h"

namespace ashlar::host {

class StallWatch {
public:
    /// The shortest stall that is detected, and also the length of a nap.
    static constexpr Duration least = milliseconds(5);
    /// For this long after a request, the event loop wakes up every `least`, so that it notices a pause of the process.
    static constexpr Duration alert_for = seconds(10);

    /// Records that the current turn serves a request from a client or from another node.
    void serves_request() { alert_until_.us = turn_began_.us + alert_for.us; }
    /// Records that the loop is about to sleep until `alarm`. Returns when it must wake up, which may be earlier.
    [[gnu::always_inline]] Instant sleep(Instant now, Instant alarm) {
        turn_ended_ = now;
        return sleep_again(now, alarm);
    }
    /// Like sleep(), for a loop that woke up on time only to check for a pause, and now goes back to sleep.
    Instant sleep_again(Instant now, Instant alarm) {
        slept_at_ = now;
        wake_at_ = alarm;
        if (now.us < alert_until_.us && now.us + least.us < alarm.us) wake_at_.us = now.us + least.us;
        return wake_at_;
    }
    /// Records that a signal ended the sleep. Linux interrupts the sleep when a stopped or frozen process resumes, so
    /// the process may have been paused for the whole sleep.
    void interrupted() { wake_at_ = slept_at_; }
    bool is_late(Instant now) const { return now - std::max(wake_at_, slept_at_) >= least; }

    /// Begins a turn. Returns true if a stall may have preceded it, and the caller must then call look_back().
    bool begin_turn(Instant now) {
        if (now.us - turn_began_.us >= least.us) return true;
        turn_began_ = now;
        return false;
    }
    /// Returns the stalls before this turn: a turn that took long, and a sleep that overran. Either may be empty.
    std::array<port::Stall, 2> look_back(Instant now);

    /// Whether data that is read in this turn may have waited for long, because the loop was recently stalled or idle.
    bool may_have_backlog() const { return turn_began_.us < backlog_until_.us; }
    /// Returns how long data that is read in this turn may have waited in its socket because of the latest stall.
    Duration backlog_age() const {
        return latest_.has_backlog(turn_began_) ? turn_began_ - latest_.began : Duration{0};
    }

private:
    Instant turn_began_{0};
    // The next three members describe the latest sleep, which may have been several turns ago.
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
