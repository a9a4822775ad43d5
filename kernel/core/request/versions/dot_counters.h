// Issues the counters for the dots of this node's versions. Counters are reserved in blocks, called *leases*, each of
// which is stored durably before its first use.
//
// One sequence serves all keys. After a crash the node continues above the lease, because any of its counters may have
// been used (node/first_start.h). A lease is renewed when half of it is used. If the node metadata cannot be written
// before the lease runs out, writes are rejected, so no dot is ever issued twice. Event loop only.
//
// Other members remember this node's lease, so a lower lease reveals that the node was started from an outdated copy of
// its disk. For that to work, any write also raises the lease soon afterwards, well before a tombstone that the copy
// lacks can be purged.
#pragma once

#include <optional>

#include "ledger/changes.h"

namespace ashlar::request {

class DotCounters {
public:
    /// The longest time between two renewals of the counter lease at a node that receives writes.
    static constexpr Duration stale_after = seconds(300);

    /// `heard` is the latest epoch that other members had when this node started.
    explicit DotCounters(ledger::Changes& changes, Epoch heard = {});

    /// Suspends the issuing of counters while another process creates versions under this node's identity.
    void hold(bool is_held) { is_held_ = is_held; }
    /// Returns the next counter, or nullopt if the lease is used up or issuing is suspended.
    std::optional<std::uint64_t> take();
    /// The last counter issued. Right after a crash, it is the highest counter that may have been issued.
    std::uint64_t last() const { return used_; }
    /// Returns the end of the lease. No version that this node has created has a higher counter.
    std::uint64_t leased() const { return leased_; }
    /// Returns this node's writer ID (actor) for new versions. With per-key counters, the ID changes at every unclean
    /// start. Otherwise it changes when the node loses versions that it created (ledger::forget_held), and when
    /// ledger::Agreed::named_from advances.
    Actor actor(bool per_key_counters) const;
    /// Returns the agreed epoch that nodes currently include in their writer IDs for vector clocks.
    Epoch named_from() const { return changes_.state().agreed.named_from; }
    NodeId node() const { return changes_.state().node; }
    /// Renews the lease before it runs out. Call this at the end of a turn.
    void keep_ahead(const port::Turn& turn);
    /// Renews the lease at intervals for as long as this node is writing. `applied` is the engine's sequence number.
    void renew_after_writes(const port::Turn& turn, Sequence applied, Duration tombstone_grace);

private:
    void renew(const port::Turn& turn);

    ledger::Changes& changes_;
    Epoch heard_;
    std::uint64_t used_ = 0;
    std::uint64_t leased_ = 0;
    std::uint64_t block_ = 0;
    bool asked_ = false;
    bool is_held_ = false;
    Instant not_before_{0};  ///< Delays the next attempt after a failed renewal.
    Instant renewed_at_{-1};
    /// The sum of the last counter and the engine's last sequence number, now and at the last renewal. The two differ
    /// if anything has been written in between.
    std::uint64_t progress_ = 0, renewed_progress_ = 0;
};

}  // namespace ashlar::request
