// Tracks the highest Paxos ballot that this node has promised for each serial table partition, and which ones it leads.
//
// Promises are kept in memory. The node metadata on disk holds only a *lease*, which is a round number above all
// promised rounds. After a restart, the node rejects every round up to the lease. A promise therefore needs no sync of
// its own and no garbage collection. Promises from earlier epochs (*terms*) are dropped, because requests from those
// epochs are rejected anyway.
//
// A node that has lost data may also have lost its lease, or votes that are still being counted. It does not vote again
// until it has obtained a new epoch, which is later than all epochs in which it made promises. Event loop only.
#pragma once

#include <functional>
#include <map>

#include "ashlar/host.h"
#include "features/serial/leader_times.h"
#include "kit/serial_entry.h"
#include "ledger/changes.h"
#include "port/limits.h"
#include "tables/catalogue.h"

namespace ashlar::serial {

class SerialPromises {
public:
    using Edit = std::function<Result<void>(ledger::Agreed&)>;
    using Propose = std::function<void(const port::Turn&, Edit, ledger::Changes::Then)>;
    /// Whether this node may now propose a metadata change. The arguments are the current time, and the time since
    /// which the change has been wanted.
    using HasTurn = std::function<bool(Instant, Instant)>;
    /// The reason why a ballot was not promised.
    struct Refusal {
        Error error;                 ///< Code::conflict means that a retry or a higher ballot may succeed.
        std::uint64_t promised = 0;  ///< If not 0, the round that a new ballot must exceed.
    };

    SerialPromises(ledger::Changes& changes, tables::Catalogue& catalogue, tables::MissingRanges& missing,
                   const port::Limits& limits, Meter& meter, Propose propose, HasTurn has_turn);

    /// Promises a ballot and returns nothing, or returns why not. The caller must have rejected any later epoch.
    std::optional<Refusal> promise(const port::Turn& turn, TableId table, Token token, const kit::SerialBallot& ballot);
    /// Returns the ballot under which this node leads, or a new one if it does not lead. Pass it to promise() next.
    kit::SerialBallot ballot_to_lead(TableId table, Token token);
    /// Gives up `ballot`, for example because a write under it was not confirmed.
    void stop_leading(TableId table, Token token, const kit::SerialBallot& ballot);
    /// Gives up `ballot`, because a replica has promised the higher round `round_seen`.
    void outbid(Instant now, TableId table, Token token, const kit::SerialBallot& ballot, std::uint64_t round_seen);
    /// Returns when this node last learned that another node had begun to lead the partition, if that node still does.
    std::optional<Instant> taken_over_at(TableId table, Token token) { return of(table, token).taken_over_at; }

    /// Returns the times against which the leader checks request IDs. `purged_before` is the tombstone purge cutoff
    /// that applies to the round.
    LeaderTimes times(const Now& now, WallTime purged_before);
    /// Returns a warning for the status if the tombstone purge cutoff is ahead of the clock, or else an empty string.
    std::string problem() const;

    /// Proposes a new epoch when serial tables need one: after this node has lost data, or to advance the purge cutoff.
    void pump(const port::Turn& turn);
    Instant due() const { return wants_epoch() && !is_proposing_ ? propose_at_ : port::never; }

private:
    struct Promised {
        kit::SerialBallot ballot;
        bool leads = false;
        std::optional<Instant> taken_over_at;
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
    const std::uint64_t forgotten_round_;  ///< Earlier runs may have promised rounds up to this one.
    std::uint64_t round_seen_ = 0;
    Epoch term_;
    std::map<std::uint64_t, Promised> promised_;  ///< The promises of `term_`, by table and partition number.
    bool is_leasing_ = false;
    std::optional<Error> lease_failure_;
    bool may_have_lost_;  ///< The node was missing data when it started.
    std::uint64_t losses_seen_ = 0;
    bool is_proposing_ = false;
    Instant propose_at_{0};
    Instant purge_wanted_at_ = port::never;
    struct {
        WallTime before{0};
        Instant known_since{0};
        Duration lead{0};        ///< How far the purge cutoff was ahead of this node's clock at the last check.
        bool was_ahead = false;  ///< The lead has exceeded limits.clock_skew at some check.
    } purge_;
};

}  // namespace ashlar::serial
