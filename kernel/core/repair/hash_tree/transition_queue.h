// The upcoming expiries and purges (*transitions*) in one leaf (bucket) of a Merkle tree. With this queue, the bucket's
// hash can be kept up to date without reading the disk.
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

/// Each method takes `content`, the hash and size of the Merkle leaf, and keeps it consistent with the queue.
class TransitionQueue {
public:
    /// The memory of one queued expiry or purge.
    static constexpr std::size_t transition_bytes = 40;

    /// Creates an empty queue. Expiries and purges of existing entries are not queued, so the first forces a rescan.
    explicit TransitionQueue(const Content& content);

    /// Queues an expiry or purge of a new entry. `capacity` limits each of the two kinds, and is at least 1.
    void add(const Transition& transition, std::size_t capacity, Content& content);
    /// Removes an expiry or purge of an entry that was replaced. Returns false if it was never added.
    bool remove(const Transition& transition, Content& content);
    /// Applies the queued expiries and purges that are due to `content`.
    void advance(const Keep& keep, Content& content);
    /// Returns the bucket's content after the expiries up to `now`, or nothing if some did not fit into the queue.
    std::optional<Content> after_expiries(WallTime now, Content content) const;

private:
    struct Queued {
        WallTime at;
        Delta delta;
    };
    static_assert(sizeof(Queued) == transition_bytes);
    struct Lane {
        std::vector<Queued> queued;  ///< In ascending order, and all earlier than `horizon`.
        WallTime horizon = no_moment;
        WallTime next() const { return queued.empty() ? horizon : queued.front().at; }
    };
    Lane& lane(Transition::Kind kind) { return lanes_[static_cast<std::size_t>(kind)]; }

    std::array<Lane, 2> lanes_;
};

}  // namespace ashlar::repair
