// The state that the change feed followers and the watchers of one simulation share.
#pragma once

#include <functional>
#include <string>

#include "acknowledged_write.h"
#include "feed_counts.h"
#include "machine.h"

namespace ashlar::sim {

struct FeedContext {
    /// How long a leaving member stays so that followers can finish its change log.
    static constexpr Duration time_to_read = seconds(5);
    enum class Phase : std::uint8_t {
        faults,   ///< Followers sleep, lose responses and repeat old positions.
        calm,     ///< Followers behave correctly, and only poll or wait.
        waiting,  ///< Every call asks for the longest wait that a node allows.
        stopped,
    };
    static constexpr Duration longest_wait = seconds(30);

    Agenda& agenda;
    Trace& trace;
    std::function<void(const std::string&)> complain;
    /// The machines that clients may call now.
    std::function<std::vector<Machine*>()> machines;
    /// Receives each key that a follower was given, with the time at which its call began.
    std::function<void(const std::string& table, Instant began, const OwnedAnswer::One&)> delivered = nullptr;
    /// Whether two nodes, or the only replica of some keys, may have left before a follower read their change logs.
    /// The argument is the number of nodes that left while this follower had a backlog.
    std::function<bool(std::size_t)> may_have_lost_a_log = [](std::size_t) { return false; };
    /// Returns how many members have left so far.
    std::function<std::size_t()> departures = [] { return std::size_t{0}; };
    Phase phase = Phase::faults;
    std::uint64_t calls = 0;
    FeedCounts counts{};
    std::vector<AcknowledgedWrite> acknowledged{};
};

inline Duration random_pause(SeededRandom& random, Duration most) {
    return Duration{static_cast<std::int64_t>(1 + random.below(static_cast<std::uint64_t>(most.us) + 1))};
}

}  // namespace ashlar::sim
