// Decides how large the pages of repair and rebalancing are, and how long to wait between pages and between rounds.
//
// Both ends of a transfer may have clients. The node that drives it therefore obeys its own pressure
// (base/background_pace.h) for all its transfers together, and the pressure that a peer reports for the transfers with
// that peer. While data is being moved, neither pressure takes the transfers below the guaranteed rate. Event loop
// only.
#pragma once

#include <map>

#include "base/background_pace.h"
#include "base/pace.h"

namespace ashlar::repair {

class TransferPace {
public:
    explicit TransferPace(base::BackgroundPace& pace) : pace_(pace) {}

    /// The pressure that this node reports in its responses.
    std::uint32_t own_pressure() const { return pace_.pressure_milli(); }
    /// Accounts for entries that this node has sent or received in another node's round.
    void served(std::size_t entries, std::size_t bytes);

    /// How many entries may be in flight at once between this node and the peer.
    std::size_t window(NodeId peer);
    /// Records a peer's response to a request for this many entries, and the pressure that the peer has reported.
    void answered(Instant now, NodeId peer, std::size_t entries, std::uint32_t pressure_milli);
    /// A page was transferred. Returns how long to wait before the next one.
    Duration pause_after_page(Instant now, NodeId peer, std::size_t entries, std::size_t bytes);
    /// A priority round has begun. Returns how long to wait before the next one.
    Duration pause_after_round(Instant now);

private:
    struct Peer {
        base::Pace window;
        base::Throttle throttle;
        std::uint32_t pressure_milli = 0;
        Instant heard_at{0};
    };

    base::BackgroundPace& pace_;
    base::Throttle throttle_;
    std::map<NodeId, Peer> peers_;
};

}  // namespace ashlar::repair
