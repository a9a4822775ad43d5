// Clients of a serial table, which read, write and remove a few keys and record each key's history. After a timeout
// they retry or call `settle` to learn the outcome. Some first attempts are delayed until long after their retries.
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

    /// `after_answer` is called just after a response, so that the caller can inject a fault at the worst moment.
    SerialClients(Town& town, std::uint64_t seed, std::function<void()> after_answer);
    /// Starts the clients. The table must exist.
    void live();
    /// Reads each key once more through `ask`, and checks that all histories are linearizable.
    void judge(const std::function<OwnedAnswer(const OwnedOrder&)>& ask);
    /// Adds a value that a change feed delivered to its key's history, as a read from `began` until now.
    void record_delivery(Instant began, const OwnedAnswer::One& item);
    /// Shifts the clock with which the clients of the first machine create their request IDs.
    void shift_clock_of_one(Duration by) { clock_error_ = clock_error_ + by; }
    /// Checks that puts and `settle` calls succeed, even after many writes by a client whose clock is fast. Call it
    /// after judge(), once all clocks are right. `ask` sends a request to `machine`.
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
        std::size_t abandoned = 0;  ///< Writes with an unknown outcome. Each doubles the cost of the check.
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
    bool seems_made_after_purge(const RequestId& id, Duration age) const;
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
    // The clients' behaviour, which is chosen for each seed. The integers are probabilities in percent.
    Duration think_, patience_;
    std::uint64_t gets_, removes_, with_ttl_, held_up_, abandons_, in_haste_;
    Instant last_late_try_{0};
};

}  // namespace ashlar::sim
