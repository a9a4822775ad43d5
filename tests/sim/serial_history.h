// What clients asked of one key of a serial table and were told, and whether one order explains it: each request takes
// effect at one moment between its call and its answer (Herlihy and Wing, "Linearizability", 1990), and tokens rise in
// that order. The search is that of Wing and Gong, which remembers where it has been (Lowe, 2017).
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

/// Each put has a value of its own. 0 stands for nothing.
struct SerialCall {
    enum class Finds : std::uint8_t { anything, expected, another };
    Instant begin;
    Instant end = port::never;  ///< never: nobody knows what became of it, so it may take effect at any time, or not
    Finds finds = Finds::anything;
    std::uint64_t expected = 0;
    bool writes = false;
    std::uint64_t value = 0;
};

class SerialHistory {
public:
    static constexpr std::size_t calls_max = 256;

    void add(const SerialCall& call) { calls_.push_back(call); }
    /// It may be gone at any moment, but for good.
    void expires(std::uint64_t value) { expiring_.insert(value); }
    /// False: it had another one before, so it was written twice.
    bool note_token(std::uint64_t value, std::int64_t token) {
        return tokens_.try_emplace(value, token).first->second == token;
    }
    /// Empty if there is an order. Else the call that none gets past.
    std::string fault();

private:
    struct State {
        std::bitset<calls_max> done;
        std::uint64_t value = 0;
        std::int64_t token = 0;  ///< the last that is known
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
