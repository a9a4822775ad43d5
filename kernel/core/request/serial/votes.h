// The owners of a key in one term, and what each has said in one step of its leader. A pure value.
//
// While a partition moves there are two sides, its former and its next owners. A read needs a majority of the side that
// is read, a write one of each. Owners that were given up for dead are among those that a majority is counted of.
#pragma once

#include <algorithm>
#include <vector>

#include "ring/placement.h"

namespace ashlar::request {

class SerialVotes {
public:
    struct Voter {
        enum class State : std::uint8_t { unasked, asked, yes, no };
        NodeId node;
        ring::Sides sides = ring::both_sides;
        bool is_read = false;
        State state = State::unasked;
        bool counts = true;        ///< false: it lacks data, so what it holds proves nothing
        bool synced = false;       ///< what it holds is on its disk
        std::uint64_t digest = 0;  ///< of that
        bool defers = false;       ///< its no means "not yet"
        Instant asked{0};
    };
    enum class Of : std::uint8_t { readers, both_sides };

    void begin(ring::Placement& placement, Token token) {
        voters.clear();
        const std::uint32_t readers = placement.walk(token).owners;
        const Walk& all = placement.writers(token);  // begins with those that are read
        for (std::uint32_t i = 0; i < all.owners; ++i)
            voters.push_back(Voter{all.nodes[i], placement.sides(token, all.nodes[i]), i < readers});
    }
    void next_step() {
        for (Voter& voter : voters) voter = Voter{voter.node, voter.sides, voter.is_read};
    }
    Voter* find(NodeId node) {
        const auto at = std::ranges::find(voters, node, &Voter::node);
        return at == voters.end() ? nullptr : &*at;
    }
    std::uint32_t count(Voter::State state) const {
        return static_cast<std::uint32_t>(std::ranges::count(voters, state, &Voter::state));
    }

    bool is_won(Of of) const {
        return majority(of, [](const Voter& voter) { return says_yes(voter); });
    }
    /// If all that were asked say yes.
    bool is_in_reach(Of of) const {
        return majority(of, [](const Voter& voter) { return says_yes(voter) || voter.state == Voter::State::asked; });
    }
    /// Whether every owner has just this on its disk.
    bool all_hold(std::uint64_t digest) const {
        return std::ranges::all_of(voters, [digest](const Voter& voter) {
            return voter.state == Voter::State::yes && voter.digest == digest && voter.synced;
        });
    }

    std::vector<Voter> voters;

private:
    static bool says_yes(const Voter& voter) { return voter.state == Voter::State::yes && voter.counts; }
    template <class Agrees>
    bool majority(Of of, Agrees agrees) const {
        const auto among = [&](auto belongs) {
            int lead = 0;
            for (const Voter& voter : voters)
                if (belongs(voter)) lead += agrees(voter) ? 1 : -1;
            return lead > 0;
        };
        if (of == Of::readers) return among([](const Voter& voter) { return voter.is_read; });
        return among([](const Voter& voter) { return (voter.sides & ring::present_side) != 0; }) &&
               among([](const Voter& voter) { return (voter.sides & ring::wanted_side) != 0; });
    }
};

}  // namespace ashlar::request
