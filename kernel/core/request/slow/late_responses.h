// Finds out why a replica was slow, from a response that arrives after the request has completed without it.
//
// A speculative read can complete a request before the slow replica has reported what delayed it. This class therefore
// remembers one abandoned request per replica. The cause that its late response gives is then assumed for the replica's
// other delays at around that time.
#pragma once

#include <map>
#include <optional>

#include "request/replica/waits.h"

namespace ashlar::request {

class LateResponses {
public:
    /// For this long, the cause in a late response is also assumed for other delays of the same replica.
    static constexpr Duration valid_for = seconds(3);

    bool empty() const { return replicas_.empty(); }
    /// Remembers an abandoned request, unless an earlier one to this replica is still awaited.
    void expect(Instant now, NodeId replica, wire::Ref ref, Instant sent);
    /// Explains a wait for a replica by a recent late response that reported a similar one, or else as silence.
    wire::Wait explain(Instant now, NodeId replica, Duration waited) const;
    /// Returns true if this response was expected.
    bool hear(const port::Turn& turn, NodeId from, wire::Ref ref, const wire::Waited& theirs,
              const member::Members& members);
    void forget_old(Instant now);

private:
    struct Replica {
        std::optional<wire::Ref> awaited;
        Instant sent{0};
        wire::Wait explained;
        Instant explained_at{0};
    };
    std::map<NodeId, Replica> replicas_;
};

}  // namespace ashlar::request
