// Checks that the history of one key of a serial table is linearizable. Each request must take effect at one moment
// between its call and its answer (Herlihy and Wing, "Linearizability", 1990), and fencing tokens must rise in that
// order. The search is that of Wing and Gong, with memoisation of visited states (Lowe, 2017).
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "port/turn.h"

namespace ashlar::sim {

/// One call in a history. Each put writes a unique value, and 0 means that the key is absent.
struct SerialCall {
    enum class Finds : std::uint8_t { anything, expected, another };
    Instant begin;
    /// `never` means that the outcome is unknown, so the call may take effect at any later time or not at all.
    Instant end = port::never;
    Finds finds = Finds::anything;
    std::uint64_t expected = 0;
    bool writes = false;
    std::uint64_t value = 0;
};

class SerialHistory {
public:
    static constexpr std::size_t calls_max = 256;

    void add(const SerialCall& call) { calls_.push_back(call); }
    /// Notes that the value has a TTL, so it may disappear at any moment but must not reappear.
    void expires(std::uint64_t value) { expiring_.insert(value); }
    /// Records a value's fencing token. Returns false if the value had another token, which means that it was written
    /// twice.
    bool note_token(std::uint64_t value, std::int64_t token) {
        return tokens_.try_emplace(value, token).first->second == token;
    }
    /// Returns an empty string if the history is linearizable. Otherwise describes the first call that no order of the
    /// calls can explain.
    std::string fault();

private:
    struct State {
        std::bitset<calls_max> done;
        std::uint64_t value = 0;
        std::int64_t token = 0;  ///< The last known fencing token.
        bool operator==(const State&) const = default;
    };
    struct Hash {
        std::size_t operator()(const State& state) const {
            return std::hash<std::bitset<calls_max>>()(state.done) ^ state.value * 0x9e3779b97f4a7c15;
        }
    };
    bool search(const State& state);

    std::vector<SerialCall> calls_;
    std::set<std::uint64_t> expiring_;
    std::map<std::uint64_t, std::int64_t> tokens_;
    std::unordered_set<State, Hash> seen_;
    const SerialCall* furthest_ = nullptr;
};

}  // namespace ashlar::sim
