// The replicas of a key in one epoch, and their votes in one step of the leader's round.
//
// While a partition moves it has two sides, its former and its next replicas. A read needs a majority of the side that
// serves reads, and a write needs a majority of each side. Force-removed replicas still count towards a side's size.
#pragma once

#include <algorithm>
#include <vector>

#include "ring/placement.h"

namespace ashlar::serial {

class SerialVotes {
public:
    struct Voter {
        enum class State : std::uint8_t { unasked, asked, yes, no };
        NodeId node;
        ring::Sides sides = ring::both_sides;
        bool is_read = false;
        State state = State::unasked;
        bool counts = true;        ///< False if the replica is missing data, so that its vote does not count.
        bool synced = false;       ///< The replica's entry is on its disk.
        std::uint64_t digest = 0;  ///< The hash of the replica's entry.
        bool defers = false;       ///< The replica's refusal means "not yet".
        Instant asked{0};
    };
    enum class Of : std::uint8_t { readers, both_sides };

    void begin(ring::Placement& placement, Token token) {
        voters.clear();
        const std::uint32_t readers = placement.walk(token).owners;
        const Walk& all = placement.writers(token);  // The replicas that serve reads come first.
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
    /// Whether a majority would be reached if all pending requests succeeded.
    bool is_in_reach(Of of) const {
        return majority(of, [](const Voter& voter) { return says_yes(voter) || voter.state == Voter::State::asked; });
    }
    /// Whether every replica has exactly this entry on its disk.
    bool all_hold(std::uint64_t digest) const {
        return std::ranges::all_of(voters, [digest](const Voter& voter) {
            return voter.state == Voter::State::yes && voter.digest == digest && voter.synced;
        });
    }

    /// Whether the voters for which `agrees` returns true are a majority.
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

    std::vector<Voter> voters;

private:
    static bool says_yes(const Voter& voter) { return voter.state == Voter::State::yes && voter.counts; }
};

}  // namespace ashlar::serial
