// The ballots that this node has promised: for each partition of a serial table the highest, and which it leads.
//
// Promises are in memory. The ledger has a lease, a round above all of them, and after a start no round up to it is
// taken. So a promise needs no sync of its own, and none is ever collected. Those of earlier terms are dropped, since
// such a term is refused anyway.
//
// A node that has lost data may have lost its lease, or votes that are being counted. It takes no part until an epoch
// that it has asked for: that is later than all terms in which it has promised. Loop only.
#pragma once

#include <functional>
#include <map>

#include "ashlar/host.h"
#include "kit/serial_entry.h"
#include "ledger/changes.h"
#include "port/limits.h"
#include "request/serial/leader_times.h"
#include "tables/catalogue.h"

namespace ashlar::request {

class SerialPromises {
public:
    using Edit = std::function<Result<void>(ledger::Agreed&)>;
    using Propose = std::function<void(const port::Turn&, Edit, ledger::Changes::Then)>;
    /// Whether this node should now propose what it has wanted since the second instant (Consensus::has_turn).
    using HasTurn = std::function<bool(Instant, Instant)>;
    /// Why a ballot is not taken.
    struct Refusal {
        Error error;                 ///< conflict: it may be in a moment, or a higher one is
        std::uint64_t promised = 0;  ///< given: the round that it must be above
    };

    SerialPromises(ledger::Changes& changes, tables::Catalogue& catalogue, tables::MissingRanges& missing,
                   const port::Limits& limits, Meter& meter, Propose propose, HasTurn has_turn);

    /// Nothing: it is promised. The caller has compared the term, unless it is an earlier one.
    std::optional<Refusal> promise(const port::Turn& turn, TableId table, Token token, const kit::SerialBallot& ballot);
    /// The ballot under which this node leads; a new one if it does not. It has yet to be promised.
    kit::SerialBallot ballot_to_lead(TableId table, Token token);
    /// Others have promised a higher round than `ballot`, or a write under it was not confirmed.
    void stop_leading(TableId table, Token token, const kit::SerialBallot& ballot, std::uint64_t round_seen = 0);

    /// For a round that began when the members had agreed on `purged_before`.
    LeaderTimes times(const Now& now, WallTime purged_before);
    /// For status; empty if the agreed purge time is not ahead of the clock.
    std::string problem() const;

    /// Asks for the epochs that serial tables need: after a loss of data, and for a purge.
    void pump(const port::Turn& turn);
    Instant due() const { return wants_epoch() && !is_proposing_ ? propose_at_ : port::never; }

private:
    struct Promised {
        kit::SerialBallot ballot;
        bool leads = false;
    };
    Promised& of(TableId table, Token token);
    std::optional<Refusal> lease(const port::Turn& turn, std::uint64_t round);
    bool has_lost() const { return may_have_lost_ || losses_seen_ != missing_.losses(); }
    bool wants_purge() const;
    void watch_purge_time(const Now& now);
    bool wants_epoch() const { return catalogue_.serial().any && (has_lost() || wants_purge()); }

    ledger::Changes& changes_;
    tables::Catalogue& catalogue_;
    tables::MissingRanges& missing_;
    const port::Limits& limits_;
    Propose propose_;
    HasTurn has_turn_;
    Meter::Counter& takeovers_;
    const std::uint64_t forgotten_round_;  ///< earlier runs may have promised up to this one
    std::uint64_t round_seen_ = 0;
    Epoch term_;
    std::map<std::uint64_t, Promised> promised_;  ///< by table and number of the partition, in term_
    bool is_leasing_ = false;
    std::optional<Error> lease_failure_;
    bool may_have_lost_;  ///< before this start
    std::uint64_t losses_seen_ = 0;
    bool is_proposing_ = false;
    Instant propose_at_{0};
    Instant purge_wanted_at_ = port::never;
    struct {
        WallTime before{0};
        Instant known_since{0};
        Duration lead{0};        ///< over this node's clock, at the last look
        bool was_ahead = false;  ///< by more than clocks may differ, at any look
    } purge_;
};

}  // namespace ashlar::request
