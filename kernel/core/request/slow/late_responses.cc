#include "request/slow/late_responses.h"

namespace ashlar::request {

void LateResponses::expect(Instant now, NodeId replica, wire::Ref ref, Instant sent) {
    Replica& known = replicas_[replica];
    if (known.awaited && now - known.sent < valid_for) return;
    known.awaited = ref;
    known.sent = sent;
}

wire::Wait LateResponses::explain(Instant now, NodeId replica, Duration waited) const {
    const wire::Wait silent{wire::WaitCause::silent, replica, {}, waited};
    const auto found = replicas_.find(replica);
    if (found == replicas_.end()) return silent;
    const Replica& known = found->second;
    const bool fits = known.explained.node == replica && now - known.explained_at < valid_for &&
                      known.explained.time.us * 2 >= waited.us;
    return fits ? wire::Wait{known.explained.cause, replica, known.explained.from, waited} : silent;
}

bool LateResponses::hear(const port::Turn& turn, NodeId from, wire::Ref ref, const wire::Waited& theirs,
                         const member::Members& members) {
    const auto found = replicas_.find(from);
    if (found == replicas_.end() || found->second.awaited != ref) return false;
    Replica& known = found->second;
    Waits waits;
    waits.note_response(turn, known.sent, from, theirs, members);
    known.awaited.reset();
    known.explained = waits.longest();
    known.explained_at = turn.now.steady;
    return true;
}

void LateResponses::forget_old(Instant now) {
    std::erase_if(replicas_, [now](const auto& one) {
        return now - one.second.sent >= valid_for && now - one.second.explained_at >= valid_for;
    });
}

}  // namespace ashlar::request
