// The part of SerialLeader that finds out when this node cannot lead although it still responds, so that requests go to
// another replica. That is the case if it does not reach a majority, or does not learn of the current epoch.
#include <utility>

#include "features/serial/serial_leader.h"

namespace ashlar::serial {
namespace {

/// A replica whose vote has been due for this long is probed.
constexpr Duration probe_after = milliseconds(100);
/// A new leader is left alone for as long as this many votes take. It needs two in succession, from slower replicas
/// too.
constexpr std::int64_t votes_per_turn = 4;

}  // namespace

/// Both errors are timeouts, because a router then starts over if no other replica can lead either.
std::optional<Error> SerialLeader::reason_to_hand_over(const port::Turn& turn, const SerialRequest& request) {
    const Instant now = turn.now.steady;
    const Epoch term = parts_.catalogue.serial().term;
    if (term < request.term) {
        if (std::exchange(outdated_term_, term) != term) outdated_since_ = now;
        if (now < outdated_since_ + SilentNodes::after) return std::nullopt;
        return fail(Code::timed_out, "the leader of the key has not learned of the current epoch");
    }
    probes_.forget_old(now);
    if (probes_.empty() || term != request.term) return std::nullopt;
    const tables::ServedTable* table = parts_.catalogue.find(request.key.table);
    if (table == nullptr) return std::nullopt;
    SerialVotes votes;
    votes.begin(*table->placement, request.key.token);
    if (!is_cut_off(votes, SerialVotes::Of::readers, now)) return std::nullopt;
    for (const Voter& voter : votes.voters)
        if (probes_.is_unreachable(voter.node, now)) probe(turn, voter.node, request.key);
    return fail(Code::timed_out, "the leader of the key cannot reach a majority of the replicas");
}

/// Two replicas lead in turn while the nodes disagree about which one responds. If each took the lead back at once, it
/// would interrupt the other between its read and its write, and neither would finish.
Instant SerialLeader::yield_until(const Round& round) {
    const auto taken_over_at = parts_.promises.taken_over_at(round.table, round.token);
    if (!taken_over_at) return Instant{0};
    return *taken_over_at + std::min(Duration{votes_per_turn * vote_time_.usual().us}, SilentNodes::after);
}

/// A replica that sends but does not receive never stays silent for long, so only probes reveal it.
bool SerialLeader::is_unresponsive(NodeId node, Instant now) const {
    return parts_.silent.is(node, now) || probes_.is_unreachable(node, now);
}

void SerialLeader::probe_late_voters(const port::Turn& turn, const Round& round) {
    for (const Voter& voter : awaited_peers(round))
        if (voter.asked + probe_after <= turn.now.steady) probe(turn, voter.node, round.entry_key());
}

/// A probe asks for a promise of round 0, which replicas of every release refuse at once and without side effects.
void SerialLeader::probe(const port::Turn& turn, NodeId node, const EntryKey& key) {
    if (!probes_.begin(node, turn.now.steady)) return;
    const SerialRead read{probe_ref, parts_.catalogue.serial().term, 0, key, SerialRead::Wants::promise};
    // A round reports a failed connection or a full send queue more precisely.
    if (!parts_.send(turn, node, read)) probes_.end(node);
}

bool SerialLeader::is_cut_off(const SerialVotes& votes, SerialVotes::Of of, Instant now) const {
    const auto is_up = [this](const Voter& voter) {
        return voter.state != Voter::State::no && parts_.health.state(voter.node) != PeerState::down;
    };
    const auto responds = [&](const Voter& voter) {
        return voter.state == Voter::State::yes || (is_up(voter) && !probes_.is_unreachable(voter.node, now));
    };
    return votes.majority(of, is_up) && !votes.majority(of, responds);
}

}  // namespace ashlar::serial
