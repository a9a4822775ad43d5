// Finds out for the whole cluster at once whether any member could bring deleted data back.
//
// A member is *clear* if it has no hints and holds no entry outside its own partitions. The first member of the ring is
// the *surveyor*. On request it asks all members, and one survey answers all requests that arrived before it began.
// Every member is therefore checked after the request was made, without relying on any clock. The surveyor needs no
// substitute, because a member that is down blocks all tombstone purges anyway.
//
// By responding, a member also promises to create no version older than its clock minus the tombstone grace period. It
// responds only if it is at the epoch of the request. The surveyor keeps at most one waiting request for each node.
// Event loop only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "repair/session/round_state.h"

namespace ashlar::repair {

struct Clearance {
    WallTime wall{0};  ///< The lowest clock reading of all members. It is valid only if `withheld_by` is empty.
    std::vector<NodeId> withheld_by;  ///< The members that have hints or leftover data, or did not respond.
};

class ClearSurvey {
public:
    using Then = std::function<void(const port::Turn&, const Clearance&)>;

    explicit ClearSurvey(RoundTools& tools) : tools_(tools) {}

    /// Whether the cluster uses surveys, which it does if it has Limits::survey_from members and all are known.
    bool is_in_use() const;
    /// Calls `then` with the result of a survey that begins after this call. Only one call may be open at a time.
    void request(const port::Turn& turn, Then then);
    void hear(const port::Turn& turn, NodeId from, const wire::ClearRequest& ask);
    void pump(const port::Turn& turn);
    Instant due() const { return is_surveying_ || waiting_.empty() ? port::never : survey_at_; }
    void stop() { is_stopped_ = true; }

private:
    struct Waiting {
        Epoch epoch;
        Then then;
    };
    NodeId self() const { return tools_.members.self().node; }
    Epoch epoch() const { return tools_.catalogue.ring()->epoch; }
    /// Whether gossip has brought the address of the node since this node started.
    bool is_known(NodeId node) const { return tools_.members.entry(node) != nullptr; }
    void ask(const port::Turn& turn, NodeId node, bool of_all, Then then);
    void check_self(const port::Turn& turn, WallTime as_of, Then then);

    RoundTools& tools_;
    std::map<NodeId, Waiting> waiting_;  ///< The requests for the next survey, by requesting node.
    Instant survey_at_{0};
    bool is_surveying_ = false;
    bool is_stopped_ = false;
    std::size_t checks_ = 0;  ///< The number of checks of this node's own data that are in progress.
    tables::OwnedTokens owned_;
    Epoch owned_in_;
};

}  // namespace ashlar::repair
