// The part of Machine that injects bugs into consensus and into the recovery from a lost majority.
#include "machine.h"

namespace ashlar::sim {

void Machine::bend_consensus(wire::Message& message) {
    const ledger::State& state = ledger_->state();
    auto* decided = std::get_if<wire::Decided>(&message);
    if (recipe_.sabotage == Sabotage::decide_other_ballot && decided != nullptr && state.vote.accepted.round != 0)
        decided->ballot = state.vote.accepted;
    auto* given = std::get_if<wire::PushState>(&message);
    if (recipe_.sabotage != Sabotage::take_removed_state || given == nullptr || state.agreed.recoveries.empty()) return;
    auto other = ledger::decode_agreed(given->state);
    if (!other || other->epoch() <= state.agreed.epoch()) return;
    other->recoveries = state.agreed.recoveries;
    bent_entry_ = ledger::encode_agreed(*other);
    given->state = bent_entry_;
}

/// Injected bug: during recovery from a lost majority, fakes a survivor's Paxos promise instead of asking for it.
/// Returns true if it did, in which case the request must not be sent.
bool Machine::pretends_survivor(const port::Peer& to, const wire::Message& message) {
    const auto* asked = std::get_if<wire::Prepare>(&message);
    if (recipe_.sabotage != Sabotage::skip_survivor || asked == nullptr || asked->lost.empty()) return false;
    later(Duration{0}, [this, node = to.node, epoch = asked->epoch, ballot = asked->ballot] {
        const wire::Message promise = wire::Promise{epoch, ballot, true, {}, {}, {}};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::background, &promise});
    });
    return true;
}

}  // namespace ashlar::sim
