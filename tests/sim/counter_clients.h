// Many concurrent clients that add 1 to a counter in a serial table. After a timeout they retry or call `settle` to
// learn the outcome, and sometimes they retry an increment that finished long ago. Unlike the clients of
// serial_clients.h, they make enough requests to overflow the list of recent request IDs that the counter's entry
// keeps.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>

#include "client.h"

namespace ashlar::sim {

class CounterClients {
public:
    /// `after_answer` is called just after some responses, so that the caller can inject a fault at the worst moment.
    CounterClients(Town& town, std::uint64_t seed, std::function<void()> after_answer);
    /// Starts the clients. The table must exist.
    void live();
    /// Reads each counter through `ask`, and checks its value against the increments that were acknowledged.
    void judge(const std::function<OwnedAnswer(const OwnedOrder&)>& ask);
    std::uint64_t acked() const;

private:
    struct Counter {
        std::string name;
        std::int64_t max = 0;
        std::set<std::int64_t> results;  ///< The results of acknowledged increments.
        std::int64_t undecided = 0;      ///< Increments that are in flight or whose outcome is unknown.
        std::int64_t to_begin = 0;
        bool marks_every_attempt = false;  ///< The clients mark first attempts as retries too, as the HTTP API does.
        Duration clock_lead{0};            ///< How fast the clocks of half of the clients are.
    };
    /// The state of one increment, which is shared by its first attempt and its retries.
    struct Call {
        Counter* counter = nullptr;
        OwnedOrder order;
        std::int64_t highest_before = 0;  ///< The highest acknowledged result when the call began.
        std::uint32_t attempts = 0;
        bool is_in_doubt = false;
        bool is_over = false;
    };
    using Shared = std::shared_ptr<Call>;

    void begin_crowd();
    void begin(Counter& counter);
    void mark_as_copy(const Counter& counter);
    void attempt(const Shared& call);
    void handle_answer(const Shared& call, const OwnedAnswer& answer);
    void retry(const Shared& call);
    void handle_applied(const Call& call, std::int64_t result);
    void end(Call& call, bool is_decided);
    Machine& any_machine();
    Duration up_to(Duration most);

    Town& town_;
    SeededRandom random_;
    std::function<void()> after_answer_;
    std::deque<Counter> counters_;
};

}  // namespace ashlar::sim
