// After an absence of this node others hold hints for it: writes that were acknowledged without it. Until it has them,
// it stands aside from reads: its answers count only where the other owners do not suffice, or are slow.
//
// It asks each member that is up whether that one holds hints for it, and stands aside until all have said no, or for
// `longest`. It may have been away at a start, after a pause of its process, and when a member that was down for it is
// up again without having restarted: then the network between them was cut. Nothing is sent while nobody was away.
// Loop only.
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

    /// This node was away from all members.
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
    std::set<NodeId> awaited_;              ///< members that may hold hints for this node
    std::map<NodeId, std::uint32_t> down_;  ///< members that are down, with their incarnations
    std::uint64_t members_changes_ = 0;
    Instant since_{0};
    Instant ask_at_{0};
};

}  // namespace ashlar::handoff
