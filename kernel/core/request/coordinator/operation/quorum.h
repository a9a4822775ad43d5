// Counts the responses of replicas against the requirements of a consistency level. This is a plain value.
//
// The interface follows riak_kv_put_core, and the rule is section 4.5 of DeCandia et al., "Dynamo", SOSP 2007.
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
        bool synced = false;  ///< The write was on disk when it was acknowledged.
        bool hint = false;    ///< A fallback node stored the write for a replica that is down.
        View datacentre;
        ring::Sides sides = ring::both_sides;  ///< During rebalancing, the rings in which the node is a replica.
    };
    /// Describes a group of replicas that has too few successful responses.
    struct Lack {
        View datacentre;  ///< Empty if the group spans all data centres.
        std::uint32_t must = 0;
        std::uint32_t did = 0;
        std::uint32_t can = 0;  ///< The successes plus the requests that are still unanswered.
        std::uint32_t of = 0;
        /// Returns " in east" or an empty string, for use in an error message.
        std::string place() const { return datacentre.empty() ? "" : " in " + std::string(datacentre); }
    };

    /// `replicas` is the replication factor of the key. In a sloppy quorum, the responses of fallback nodes count.
    void init(std::shared_ptr<const ring::Needs> needs, std::uint32_t replicas, Epoch epoch, bool sloppy);
    /// Resets the quorum, which then requires nothing.
    void clear() {
        needs_.reset();
        tallies_.clear();
        achieved_ = {};
        sloppy_ = true;
        pending_ = unheeded_ = 0;
    }
    /// Records a request to a replica, or to a fallback node if `hint` is set.
    void ask(View datacentre, bool hint, ring::Sides sides = ring::both_sides);
    /// Records the response to a request, or the fact that none will come. Each request is added at most once.
    void add(const Answer& answer);
    /// Counts a response as a success after all, although add() has already recorded it as a failure.
    void admit(const Answer& answer);
    void mark_merged() { achieved_.merged = true; }
    /// Drops the requirements, and keeps what has been achieved.
    void drop_requirements() { tallies_.clear(); }
    /// Replaces the counts with those that another coordinator has achieved for this request.
    void report(const port::Achieved& achieved) { achieved_ = achieved; }

    bool enough() const;
    /// Whether one more request in this data centre is needed, even if all pending requests succeed.
    bool wants(View datacentre) const;
    /// Whether the quorum still lacks a success that a node in this data centre could provide.
    bool awaits(View datacentre) const;
    /// Whether the quorum must fail, even if all pending requests succeed and so do further ones to `askable`.
    bool impossible(std::span<const View> askable) const;
    /// Returns a group with too few responses, preferably one that can no longer succeed, or nothing if enough().
    std::optional<Lack> lack() const;
    const port::Achieved& achieved() const { return achieved_; }

private:
    bool counts(std::size_t group, View datacentre, bool hint, ring::Sides sides) const;
    struct Tally {
        std::uint32_t yes = 0;
        std::uint32_t out = 0;  ///< Requests without a response.
    };
    std::shared_ptr<const ring::Needs> needs_;
    std::vector<Tally> tallies_;  ///< One for each group of needs_.
    port::Achieved achieved_;
    std::uint32_t pending_ = 0;   ///< The number of requests without a response.
    std::uint32_t unheeded_ = 0;  ///< The number of responses that have not counted as a success.
    bool sloppy_ = true;
};

}  // namespace ashlar::request
