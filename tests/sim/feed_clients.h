// The clients that follow change feeds and watch keys in a simulated cluster, and a writer that produces changes for
// them.
//
// The simulator's other clients write a few keys again and again, so the next write would hide a missed change. This
// writer therefore writes most of its keys only once or twice.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "client.h"
#include "follower.h"
#include "watcher.h"

namespace ashlar::sim {

class FeedClients {
public:
    static constexpr const char* table = "followed";

    struct Setup {
        std::vector<std::string> followed;  ///< The tables whose feeds get at least one follower.
        std::vector<std::string> written;   ///< The tables that the writer writes to.
        bool has_groups = false;            ///< The table `followed` has key groups.
        bool is_serial = false;             ///< The table `followed` is serial.
        bool is_routine = false;            ///< Faults are mild, so a second snapshot fails the run.
        bool has_other_waiters = false;     ///< Other clients also watch keys or follow feeds.
    };

    FeedClients(Town& town, FeedContext context, Setup setup, std::uint64_t seed);

    void start_writing();
    void start_following();
    /// Runs the final checks on the healed cluster, and then stops all followers and watchers. `tables` lists the
    /// tables that exist, and `ask` sends a request to any member.
    void judge(const std::vector<port::Table>& tables, const Ask& ask);
    const Setup& setup() const { return setup_; }
    const FeedCounts& counts() const { return context_.counts; }

private:
    // Defined in feed_clients.cc.
    void add_follower(const std::string& followed);
    void spawn(FeedCopy copy, const Follower::Habits& habits);
    void add_watcher();
    Bytes watched_key(std::uint64_t number) const;
    Bytes choose_key();
    void write();
    void expect_wakeup(const Bytes& key, Instant sent);

    // Defined in feed_clients_end.cc.
    void wait_until_quiet();
    void compare_copies(const std::vector<port::Table>& tables, const Ask& ask);
    void check_promptness(const port::Table& probed, const Ask& ask);
    void check_idle_waits();
    void check_silence(const Ask& ask);
    OwnedOrder probe(std::uint64_t number);
    std::uint64_t feed_messages() const;
    Epoch newest_epoch() const;
    /// Values that expire before this time are not compared. It is a minute ahead of the fastest clock of the run.
    WallTime horizon() const { return town_.wall_high(Instant{0}, town_.agenda.now()) + seconds(60); }

    Town& town_;
    FeedContext context_;
    Setup setup_;
    SeededRandom random_;
    std::deque<Follower> followers_;
    std::deque<Watcher> watchers_;
    std::vector<Bytes> cold_keys_;
    std::uint64_t values_ = 0;
    std::size_t key_padding_ = 0;  ///< Lengthens the keys, so that the change logs overflow sooner.
    Duration think_{0};
    bool is_following_ = false;
    bool has_complained_ = false;
};

}  // namespace ashlar::sim
