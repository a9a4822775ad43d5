// Decides how large the pages of repair and rebalancing are, and how long to wait between pages and between rounds.
//
// Both ends of a transfer may have clients, whose latency is measured as *pressure* (base/background_pace.h). The node
// that drives a transfer throttles all its transfers by its own pressure, and those with each peer by the pressure that
// the peer reports. During rebalancing, neither pressure takes the transfers below the guaranteed rate. Event loop
// only.
#pragma once

#include <map>

#include "base/background_pace.h"
#include "base/pace.h"

namespace ashlar::repair {

class TransferPace {
public:
    explicit TransferPace(base::BackgroundPace& pace) : pace_(pace) {}

    /// Returns how strongly this node's clients need background work to slow down. Responses report this value.
    std::uint32_t own_pressure() const { return pace_.pressure_milli(); }
    /// Accounts for entries that this node has sent or received in a comparison that another node runs.
    void served(std::size_t entries, std::size_t bytes);

    /// How many entries may be in flight at once between this node and the peer.
    std::size_t window(NodeId peer);
    /// The same for a page that worker threads put into a bulk load, whose entries have about this size.
    std::size_t window_of_load(NodeId peer, std::size_t entry_bytes);
    /// Records a peer's response to a request for this many entries, and how busy the peer reports to be.
    void answered(Instant now, NodeId peer, std::size_t entries, std::uint32_t pressure_milli);
    /// Records that a page was transferred, and returns how long to wait before the next page. The guaranteed rate
    /// counts `bytes_on_wire`, which is less than `bytes` if the page was compressed.
    Duration pause_after_page(Instant now, NodeId peer, std::size_t entries, std::size_t bytes,
                              std::size_t bytes_on_wire = SIZE_MAX);
    /// Records that a priority repair has begun, and returns how long to wait before the next one.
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
