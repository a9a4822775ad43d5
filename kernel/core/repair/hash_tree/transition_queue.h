// The next expiries and purges in one bucket of a Merkle tree, so that the bucket's hash can follow them without a
// read.
//
// The queue is bounded. When it is full, it drops its latest transitions and remembers their time as its horizon. The
// bucket must be scanned again once the horizon has passed, so a scan is needed at most once per `capacity`
// transitions. Each transition of the bucket is in one of three states, according to its time: it is included in the
// bucket's content, queued, or beyond the horizon. Event loop only.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "repair/hash_tree/content.h"

namespace ashlar::repair {

/// Every method takes the content of the bucket and keeps it consistent with the queue.
class TransitionQueue {
public:
    /// The memory of one queued transition.
    static constexpr std::size_t transition_bytes = 40;

    /// Starts empty, with the content's next expiry and purge as its horizons.
    explicit TransitionQueue(const Content& content);

    /// Adds a transition of a new entry. `capacity` applies to each kind of transition, and is at least 1.
    void add(const Transition& transition, std::size_t capacity, Content& content);
    /// Removes a transition of an entry that was replaced. Returns false if the transition was never added.
    bool remove(const Transition& transition, Content& content);
    /// Includes the queued transitions that are due.
    void advance(const Keep& keep, Content& content);
    /// Returns the bucket's content after the expiries up to `now`, or no value if some are beyond the horizon.
    std::optional<Content> after_expiries(WallTime now, Content content) const;

private:
    struct Queued {
        WallTime at;
        Delta delta;
    };
    static_assert(sizeof(Queued) == transition_bytes);
    struct Lane {
        std::vector<Queued> queued;  ///< in ascending order, and all before the horizon
        WallTime horizon = no_moment;
        WallTime next() const { return queued.empty() ? horizon : queued.front().at; }
    };
    Lane& lane(Transition::Kind kind) { return lanes_[static_cast<std::size_t>(kind)]; }

    std::array<Lane, 2> lanes_;
};

}  // namespace ashlar::repair
