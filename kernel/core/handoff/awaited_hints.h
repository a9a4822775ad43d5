// Tracks which members still hold hints for this node after it was unreachable. Until those hints have arrived, the
// node *stands aside*, which means that its read responses count only if the other replicas are too few or too slow.
//
// The node asks each member that is up whether it holds hints for this node, and stands aside until all have said no,
// or for at most `longest`. It does so after a start, after a pause of its process, after its disk was full, and
// when a member that was down returns without having restarted, which indicates a network partition. Otherwise it sends
// nothing. Event loop only.
#pragma once

#include <map>
#include <set>

#include "handoff/hints.h"
#include "member/members.h"
#include "tables/catalogue.h"

namespace ashlar::handoff {

class AwaitedHints {
public:
    static constexpr Duration longest = seconds(300);

    AwaitedHints(tables::Catalogue& catalogue, member::Members& members, const Hints& hints)
        : catalogue_(catalogue), members_(members), hints_(hints) {}

    /// Begins to wait for the hints of all members, after a start or a pause of this node.
    void returned(const port::Turn& turn);
    void pump(const port::Turn& turn);
    Instant due() const { return awaited_.empty() ? port::never : ask_at_; }
    void hear(const port::Turn& turn, NodeId from, const wire::HintsRequest& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::HintsResponse& answer);

private:
    void look_for_cuts(const port::Turn& turn);
    void await(const port::Turn& turn, NodeId node);
    void send(const port::Turn& turn, NodeId to, const wire::Message& message);
    bool is_over(const port::Turn& turn, NodeId node) const;

    tables::Catalogue& catalogue_;
    member::Members& members_;
    const Hints& hints_;
    std::uint64_t ref_ = 0;
    std::set<NodeId> awaited_;              ///< The members that may hold hints for this node.
    std::map<NodeId, std::uint32_t> down_;  ///< The members that are down, with their incarnations.
    std::uint64_t members_changes_ = 0;
    Instant since_{0};
    Instant ask_at_{0};
};

}  // namespace ashlar::handoff
