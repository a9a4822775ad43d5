// Counts the answers of replicas against what the consistency level needs. A pure value.
//
// Habit of riak_kv_put_core (init, add_result, enough, response). Paper: DeCandia et al., Dynamo, SOSP 2007,
// 4.5 (R and W of N). No clock, no chance, no node; memory is kept between uses.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "port/request.h"
#include "ring/placement.h"

namespace ashlar::request {

class Quorum {
public:
    struct Answer {
        bool ok = false;
        bool owner = true;
        bool synced = false;                   ///< of a write: on the disk when it was answered
        bool hint = false;                     ///< kept by a stand-in for an absent owner
        View datacentre;                       ///< of who answered
        ring::Sides sides = ring::both_sides;  ///< while a partition moves: the rings in which it is an owner
    };
    /// A group without enough answers.
    struct Lack {
        View datacentre;  ///< empty: owners anywhere
        std::uint32_t must = 0;
        std::uint32_t did = 0;
        std::uint32_t can = 0;  ///< did, or were asked and are not heard of
        std::uint32_t of = 0;
        /// For a sentence: " in east", or nothing.
        std::string place() const { return datacentre.empty() ? "" : " in " + std::string(datacentre); }
    };

    /// `replicas` is how many own the key. Sloppy: what a stand-in keeps for an absent owner is an answer.
    void init(std::shared_ptr<const ring::Needs> needs, std::uint32_t replicas, Epoch epoch, bool sloppy);
    /// Forgets all; nothing is needed.
    void clear() {
        needs_.reset();
        tallies_.clear();
        achieved_ = {};
        sloppy_ = true;
    }
    /// One more in this data centre was asked, as an owner or as a stand-in that keeps a hint.
    void ask(View datacentre, bool hint, ring::Sides sides = ring::both_sides);
    /// One that was asked answered, or never will.
    void add(const Answer& answer);
    /// One whose answer was added as none counts after all.
    void admit(const Answer& answer);
    void mark_merged() { achieved_.merged = true; }
    /// Nothing more is needed here; what was achieved stands.
    void settle() { tallies_.clear(); }
    /// What another coordinator achieved for this request.
    void report(const port::Achieved& achieved) { achieved_ = achieved; }

    /// Every group has what it needs.
    bool enough() const;
    /// Some group would still lack answers if all that were asked said yes: whether one more in there helps.
    bool wants(View datacentre) const;
    /// Some group cannot get there even if all that were asked, and all `askable` (their data centres), say yes.
    bool impossible(std::span<const View> askable) const;
    /// Who lacks answers, those first who cannot get them any more; nothing: enough().
    std::optional<Lack> lack() const;
    const port::Achieved& achieved() const { return achieved_; }

private:
    bool counts(std::size_t group, View datacentre, bool hint, ring::Sides sides) const;
    struct Tally {
        std::uint32_t yes = 0;
        std::uint32_t out = 0;  ///< asked, not heard of
    };
    std::shared_ptr<const ring::Needs> needs_;
    std::vector<Tally> tallies_;  ///< one per group of needs_
    port::Achieved achieved_;
    bool sloppy_ = true;
};

}  // namespace ashlar::request
