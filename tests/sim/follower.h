// A client that follows a table's change feed through any node. Depending on the seed, it also misbehaves (see Habits).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "feed_context.h"
#include "feed_copy.h"

namespace ashlar::sim {

class Follower {
public:
    /// How the follower behaves. Each rate below is given as N for once in N calls, and 0 means never.
    struct Habits {
        std::uint32_t limit = 0;
        Duration wait{0};
        Duration pause = milliseconds(100);  ///< The longest pause between calls once caught up.
        std::uint64_t moves = 0;             ///< The rate of switching to another node.
        std::uint64_t loses = 0;             ///< The rate of losing a response.
        std::uint64_t rewinds = 0;           ///< The rate of going back to an old position.
        std::uint64_t sleeps = 0;
        Duration sleep{0};
        std::uint64_t splits = 0;  ///< The rate of handing half of the token range to a new follower.
        std::string datacentre{};  ///< With local_quorum, the follower calls only the nodes of this data centre.
        bool keeps_up = false;     ///< If set, a second snapshot fails the run.
    };
    using Spawn = std::function<void(FeedCopy, const Habits&)>;

    Follower(FeedContext& context, std::string name, FeedCopy copy, Habits habits, Spawn spawn, std::uint64_t seed);

    void call();
    void stop() { is_stopped_ = true; }
    /// Whether the follower is idle: either it was stopped, or it has caught up with all nodes after the time `since`
    /// and has received no key for the duration `length`.
    bool is_quiet(Instant since, Duration length) const;
    /// Returns the follower's name and subscription, for failure messages.
    std::string describe() const;
    const std::string& last_response() const { return last_response_; }
    const FeedCopy& copy() const { return copy_; }

private:
    bool happens(std::uint64_t rate);
    void choose_machine();
    void handle_answer(const OwnedAnswer& answer, Instant began, bool waits);
    void misbehave();
    void try_bad_position();
    void call_within(Duration most);

    FeedContext& context_;
    std::string name_;
    FeedCopy copy_;
    std::optional<FeedCopy> saved_;
    Habits habits_;
    Spawn spawn_;
    SeededRandom random_;
    Machine* machine_ = nullptr;
    bool is_stopped_ = false;
    std::optional<Instant> caught_up_at_;  ///< Set if the last page reported "caught up" and no unreachable node.
    std::optional<Instant> behind_since_;  ///< When the current backlog of changes began.
    std::size_t departures_seen_ = 0;      ///< The value of FeedContext::departures() at the last response.
    /// How many members left when a backlog had lasted longer than FeedContext::time_to_read.
    std::size_t unread_logs_ = 0;
    Instant last_delivery_{0};
    std::string last_response_ = "none";
};

}  // namespace ashlar::sim
