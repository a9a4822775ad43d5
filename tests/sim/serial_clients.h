// Clients of a serial table. They read, write and remove a few keys, retry or settle unanswered writes, and record the
// history of each key. Some first attempts are delayed, and arrive long after their request has ended.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "client.h"
#include "serial_history.h"

namespace ashlar::sim {

/// Returns a request ID as the client libraries would create it at time `when`.
RequestId timed_request_id(WallTime when, SeededRandom& random);

class SerialClients {
public:
    static constexpr const char* table = "seats";

    /// `after_answer` is called just after an answer, which is the worst moment for a fault.
    SerialClients(Town& town, std::uint64_t seed, std::function<void()> after_answer);
    /// Starts the clients. The table must exist.
    void live();
    /// Reads each key once more through `ask`, and checks that all histories are linearizable.
    void judge(const std::function<OwnedAnswer(const OwnedOrder&)>& ask);
    /// Adds what a change feed has delivered to its key's history, as a read that began at `began` and ends now.
    void record_delivery(Instant began, const OwnedAnswer::One& item);
    /// Moves the clock of the clients on the first machine.
    void shift_clock_of_one(Duration by) { clock_error_ = clock_error_ + by; }
    /// Checks that the keys accept and settle writes, even beside a client whose clock is fast. Call it after judge(),
    /// when all clocks are right. `ask` sends to `machine`.
    void check_service(const Machine& machine, const std::function<OwnedAnswer(const OwnedOrder&)>& ask);
    std::uint64_t acked() const { return acked_; }
    std::uint64_t keys() const { return keys_.size(); }
    /// The time at which the last delayed first attempt is sent. It may still write, although all clients have stopped.
    Instant last_late_try() const { return last_late_try_; }

private:
    struct Key {
        std::string name;
        SerialHistory history;
        std::size_t calls = 0;
        std::size_t abandoned = 0;  ///< Writes with an unknown outcome. Each one doubles the search for an order.
        // The last value and context that any client has seen.
        std::uint64_t value = 0;
        Bytes context;
    };
    /// One call, with all of its attempts.
    struct Effort {
        std::size_t home = 0;
        Key* key = nullptr;
        OwnedOrder order;
        SerialCall call;
        std::uint32_t tries = 0;
        bool is_in_doubt = false;  ///< An attempt may have been applied, or may still be.
        bool settles = false;
        bool is_over = false;
        bool goes_on = true;  ///< The client makes another call when this one is over.
    };
    using Shared = std::shared_ptr<Effort>;

    Key& pick_key();
    Shared begin(Key& key);
    void watch(Key& key, std::uint32_t reads);
    void rest(std::size_t home);
    void act(std::size_t home);
    void draw_write(Effort& effort);
    void attempt(const Shared& effort);
    void handle_answer(const Shared& effort, const OwnedAnswer& answer);
    void try_again(const Shared& effort);
    void record_read(Key& key, SerialCall call, const OwnedAnswer& answer);
    void record_stored(Effort& effort, const OwnedAnswer& answer);
    void end(const Shared& effort, bool counts);
    Duration up_to(Duration most);
    RequestId id_made(WallTime when) { return timed_request_id(when, random_); }

    Town& town_;
    SeededRandom random_;
    std::function<void()> after_answer_;
    std::deque<Key> keys_;
    std::vector<Key*> hot_, cold_;
    std::vector<Shared> writes_;
    std::uint64_t values_ = 0, acked_ = 0;
    Duration clock_error_{0};
    // Chosen for each seed. The rates are percentages.
    Duration think_, patience_;
    std::uint64_t gets_, removes_, with_ttl_, held_up_, abandons_, in_haste_;
    Instant last_late_try_{0};
};

}  // namespace ashlar::sim
