// A scripted simulation of one key of an eventually consistent table (see key_stage.h). All messages of requests
// arrive, except those that the script withholds. Hints are delivered only when the script allows it.
#pragma once

#include <functional>

#include "key_stage.h"

namespace ashlar::sim {

class ReplicaStage final : public KeyStage {
public:
    using Values = std::set<Bytes>;
    using Rule = std::function<bool(std::size_t from, std::size_t to, const wire::Message& message)>;
    static constexpr const char* table = "carts";

    /// After construction, the table exists. Its key groups end at a slash, so key() is also the name of a group.
    ReplicaStage(Cast cast, Sabotage sabotage, bool verbose);

    using KeyStage::administer;
    using KeyStage::all;
    using KeyStage::ask_driver;
    using KeyStage::complain;
    using KeyStage::configure;
    using KeyStage::network;
    using KeyStage::patience;
    using KeyStage::wait_until;

    const Bytes& key() const { return key_; }
    /// Withholds the messages for which `rule` returns true, in addition to those that are withheld already.
    void withhold(Rule rule) { rules_.push_back(std::move(rule)); }
    /// Withholds the messages of these types from the machines at `places`.
    template <class... Messages>
    void withhold(Places places) {
        withhold([places](std::size_t, std::size_t to, const wire::Message& message) {
            return places.contains(to) && wire::holds_one_of<Messages...>(message);
        });
    }
    /// Ends the rules of withhold(). The messages that they have withheld remain lost.
    void withhold_nothing() { rules_.clear(); }
    void deliver_hints() { delivers_hints_ = true; }
    /// Lets anti-entropy run among all machines, until stop_comparing() or the end of compare().
    void keep_comparing() { comparing_ = all(); }
    void stop_comparing() { comparing_.clear(); }

    /// Returns a request for the key with a strict quorum. A put has no causal context, and so adds a sibling.
    OwnedOrder order(port::Call call, Level level, const Bytes& value = {}) const;
    /// Sends a request through the machine at `via`, and waits for its answer.
    OwnedAnswer ask(std::size_t via, const OwnedOrder& order);
    /// Does the same for a request that must succeed.
    OwnedAnswer require(std::size_t via, const OwnedOrder& order);
    /// Stores a value that only the machines at `reached` receive. The first of them coordinates the write.
    void put(const Places& reached, const Bytes& value);
    /// Stores this many other keys on all replicas, without waiting for the answers.
    void fill(std::size_t keys, std::size_t value_bytes = 10);
    /// Returns what the machine at `place` stores for a key, which by default is the stage's.
    Machine::Held held(std::size_t place, View key = {});
    bool holds(std::size_t place, const Bytes& value);

    /// Records `anomaly` unless the product has behaved correctly.
    void expect(bool is_correct, const std::string& anomaly);
    /// Reads the key. The read must succeed, and any other result than `expected` is an anomaly.
    void expect_values(std::size_t via, Level level, const Values& expected);
    /// Reads the key. The read may fail, but it is an anomaly if it succeeds without returning `value`.
    void expect_value_or_failure(std::size_t via, Level level, const Bytes& value);
    const Outcome& outcome() const { return outcome_; }

private:
    bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) override;

    std::vector<Rule> rules_;
    bool delivers_hints_ = false;
    std::size_t fillers_ = 0;
};

}  // namespace ashlar::sim
