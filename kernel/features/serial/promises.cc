#include "features/serial/promises.h"

#include <algorithm>

#include "base/clock_skew.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::serial {
namespace {

/// How many Paxos round numbers are reserved at once. Each change of leader uses one, so a block lasts a long time.
constexpr std::uint64_t round_lease_block = 1 << 20;
constexpr Duration propose_pause = seconds(1);

}  // namespace

SerialPromises::SerialPromises(ledger::Changes& changes, tables::Catalogue& catalogue, tables::MissingRanges& missing,
                               const port::Limits& limits, Meter& meter, Propose propose, HasTurn has_turn)
    : changes_(changes),
      catalogue_(catalogue),
      missing_(missing),
      limits_(limits),
      propose_(std::move(propose)),
      has_turn_(std::move(has_turn)),
      takeovers_(meter.metric("ashlar_serial_takeovers_total",
                              "Serial table partitions whose leadership this node took over from another node.")),
      forgotten_round_(changes.state().round_lease),
      may_have_lost_(missing.any()) {}

SerialPromises::Promised& SerialPromises::of(TableId table, Token token) {
    kit::invariant(term_ <= catalogue_.serial().term, "the term of serial tables never falls");
    if (std::exchange(term_, catalogue_.serial().term) != catalogue_.serial().term) promised_.clear();
    return promised_[std::uint64_t{table.value} << 32 | catalogue_.ring()->partition_of(token)];
}

std::optional<SerialPromises::Refusal> SerialPromises::promise(const port::Turn& turn, TableId table, Token token,
                                                               const kit::SerialBallot& ballot) {
    if (ballot.term != catalogue_.serial().term) return Refusal{fail(Code::conflict, "a new epoch has begun")};
    if (has_lost())
        return Refusal{
            fail(Code::unavailable, "a replica has lost data and is waiting for the cluster to record that")};
    Promised& promised = of(table, token);
    if (ballot == promised.ballot) return {};
    if (ballot < promised.ballot || ballot.round <= forgotten_round_)
        return Refusal{fail(Code::conflict, "another node leads the partition, or a replica has restarted"),
                       std::max(promised.ballot.round, forgotten_round_)};
    if (auto refusal = lease(turn, ballot.round)) return refusal;
    const bool leads = ballot.node == catalogue_.self();
    const bool changes_leader = promised.ballot.node != ballot.node;
    if (leads && promised.ballot.round != 0 && changes_leader) takeovers_.add();
    kit::invariant(promised.ballot < ballot && ballot.round <= changes_.state().round_lease,
                   "promised serial ballots rise and stay within the stored lease");
    promised.ballot = ballot;
    promised.leads = leads;
    if (leads)
        promised.taken_over_at.reset();
    else if (changes_leader)
        promised.taken_over_at = turn.now.steady;
    return {};
}

/// Checks that `round` is among the durably reserved round numbers, and reserves more when half of them are used.
std::optional<SerialPromises::Refusal> SerialPromises::lease(const port::Turn& turn, std::uint64_t round) {
    if (round >= static_cast<std::uint64_t>(kit::SerialEntry::number_max) / 2)
        return Refusal{fail(Code::corrupt, "a ballot has an impossibly high round number")};
    const std::uint64_t leased = changes_.state().round_lease;
    if (round + round_lease_block / 2 > leased && !std::exchange(is_leasing_, true))
        changes_.ask(
            turn,
            [round](ledger::State& state) -> Result<void> {
                state.round_lease = std::max(state.round_lease, round + round_lease_block);
                return {};
            },
            [this](const port::Turn&, const Result<void>& outcome) {
                is_leasing_ = false;
                lease_failure_ = outcome ? std::nullopt : std::optional(outcome.error());
            });
    if (round <= leased) return {};
    return Refusal{lease_failure_.value_or(fail(Code::conflict, "a replica is still storing its promise"))};
}

kit::SerialBallot SerialPromises::ballot_to_lead(TableId table, Token token) {
    const Promised& promised = of(table, token);
    if (promised.leads) return promised.ballot;
    return {term_, std::max({promised.ballot.round, forgotten_round_, round_seen_}) + 1, catalogue_.self()};
}

void SerialPromises::stop_leading(TableId table, Token token, const kit::SerialBallot& ballot) {
    if (Promised& promised = of(table, token); promised.ballot == ballot) promised.leads = false;
}

void SerialPromises::outbid(Instant now, TableId table, Token token, const kit::SerialBallot& ballot,
                            std::uint64_t round_seen) {
    if (round_seen < static_cast<std::uint64_t>(kit::SerialEntry::number_max) / 4)
        round_seen_ = std::max(round_seen_, round_seen);
    Promised& promised = of(table, token);
    if (promised.ballot == ballot && std::exchange(promised.leads, false)) promised.taken_over_at = now;
}

/// Whether the tombstone purge cutoff can advance by more than a grace period. Advancing it takes a new epoch, which is
/// not worthwhile for smaller steps.
bool SerialPromises::wants_purge() const {
    return catalogue_.wanted_purge() > catalogue_.serial().purged_before + limits_.tombstone_grace;
}

void SerialPromises::watch_purge_time(const Now& now) {
    if (const WallTime agreed = catalogue_.serial().purged_before; agreed != purge_.before)
        purge_ = {agreed, now.steady, Duration{0}, false};
    purge_.lead = base::lead_of(purge_.before, now.wall);
    purge_.was_ahead = purge_.was_ahead || purge_.lead > limits_.clock_skew;
}

/// If clocks that were fast have left the purge cutoff in the future, new request IDs would look old enough to have
/// been purged. An ID that was created after this node learned of the cutoff cannot have been purged, so such IDs are
/// exempt.
LeaderTimes SerialPromises::times(const Now& now, WallTime purged_before) {
    watch_purge_time(now);
    LeaderTimes out{now.wall, purged_before, catalogue_.tombstones_from()};
    if (!purge_.was_ahead || purge_.before != purged_before) return out;
    out.recent_from.us = now.wall.us - std::min(now.steady - purge_.known_since, limits_.tombstone_grace).us;
    out.recent_until = now.wall + limits_.clock_skew;
    return out;
}

std::string SerialPromises::problem() const {
    if (purge_.lead <= limits_.clock_skew) return {};
    return kit::text("serial tables were purged up to a time ", purge_.lead.us / 1'000'000,
                     " s ahead of this node's clock: either this clock is slow, or all nodes' clocks were fast "
                     "earlier. New fencing tokens are ahead by the same amount");
}

void SerialPromises::pump(const port::Turn& turn) {
    watch_purge_time(turn.now);
    if (catalogue_.wanted_purge() > turn.now.wall) catalogue_.withdraw_purge();
    // After a data loss, ranges stay marked as missing until a new epoch begins, so that a restart remembers the loss.
    missing_.hold(catalogue_.serial().any && has_lost());
    // Without serial tables no Paxos promise can have been lost, so a repaired data loss needs no new epoch.
    if (!catalogue_.serial().any && !missing_.any()) {
        may_have_lost_ = false;
        losses_seen_ = missing_.losses();
    }
    purge_wanted_at_ = wants_purge() ? std::min(purge_wanted_at_, turn.now.steady) : port::never;
    if (!wants_epoch() || is_proposing_ || turn.now.steady < propose_at_) return;
    const auto make_up = [this, losses = missing_.losses()] {
        may_have_lost_ = false;
        losses_seen_ = losses;
    };
    propose_at_ = turn.now.steady + propose_pause;
    // A node that does not vote on the cluster metadata need not propose an epoch after losing data. It will not serve
    // reads before a later epoch in any case.
    if (!std::ranges::binary_search(changes_.state().agreed.voters(), catalogue_.self())) return make_up();
    if (!has_lost() && !has_turn_(turn.now.steady, purge_wanted_at_)) return;
    is_proposing_ = true;
    const WallTime purge = wants_purge() ? catalogue_.wanted_purge() : WallTime{0};
    propose_(
        turn,
        [purge, must = has_lost(), grace = limits_.tombstone_grace](ledger::Agreed& state) -> Result<void> {
            if (!must && purge <= state.purged_before + grace)
                return fail(Code::conflict, "another node has already made this change");
            state.purged_before = std::max(state.purged_before, purge);
            return {};
        },
        [this, make_up](const port::Turn& later, const Result<void>& outcome) {
            is_proposing_ = false;
            propose_at_ = later.now.steady + propose_pause;
            if (outcome) make_up();
        });
}

}  // namespace ashlar::serial
