// Issues the counters that name this node's versions. They are leased in blocks, each durable before its first use.
//
// Counters belong to the actor, not to a key. After a crash the next start continues after the lease, since any of its
// counters may have been used (node/first_start.h). A lease is renewed when half of it is used. If the ledger fails
// until none is left, writes are refused, so no version is named twice. Loop only.
//
// Members remember the lease, and recognise an outdated copy of this node's disk by it. The lease is therefore also
// raised after the node has issued a counter or stored any write, well before a tombstone among those writes can be
// purged.
#pragma once

#include <optional>

#include "ledger/changes.h"

namespace ashlar::request {

class DotCounters {
public:
    /// The longest time between two renewals at a node that is being written.
    static constexpr Duration stale_after = seconds(300);

    /// `heard`: the latest epoch that other members had when this node started.
    explicit DotCounters(ledger::Changes& changes, Epoch heard = {});

    /// While held, no counter is issued: another process names versions under this node's identity.
    void hold(bool is_held) { is_held_ = is_held; }
    /// The next counter; nullopt: the lease is used up, or issuing is held.
    std::optional<std::uint64_t> take();
    /// The last counter issued, or possibly issued before this start.
    std::uint64_t last() const { return used_; }
    /// No version of this node has a higher counter.
    std::uint64_t leased() const { return leased_; }
    /// The actor that names new versions. If the resolver counts per key, it changes at every unclean start. In any
    /// case it changes when the node has lost versions that it had named (ledger::forget_held), and with the epoch that
    /// all name versions with (ledger::Agreed::named_from).
    Actor actor(bool per_key_counters) const;
    /// No version has an epoch above this one in its name, as far as this node knows.
    Epoch named_from() const { return changes_.state().agreed.named_from; }
    NodeId node() const { return changes_.state().node; }
    /// Renews the lease in time. Call at the end of a turn.
    void keep_ahead(const port::Turn& turn);
    /// Raises the lease if the last renewal is old, and the engine has `applied` more writes or a counter was issued.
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
    Instant not_before_{0};  ///< pause after a failed renewal
    Instant renewed_at_{-1};
    /// What the node has done, as the sum of its last counter and its last sequence number, and the same at the last
    /// renewal.
    std::uint64_t progress_ = 0, renewed_progress_ = 0;
};

}  // namespace ashlar::request
