#include "request/replica/waits.h"

#include <algorithm>

namespace ashlar::request {

void Waits::add(Instant since, const wire::Wait& wait) {
    const bool is_same = wait.cause == longest_.cause && wait.node == longest_.node && wait.from == longest_.from;
    if (is_same && idle_since_ <= since)
        longest_.time = longest_.time + wait.time;
    else if (wait.cause != wire::WaitCause::none && wait.time.us > longest_.time.us)
        longest_ = wait;
}

/// Records a wait that began at `since`. It is split into the other node's waits (`theirs`), any stall of this node,
/// and a remainder, which is attributed to the cause in `rest`.
void Waits::note_long(const port::Turn& turn, Instant since, wire::Wait rest, const wire::Waited& theirs) {
    const Duration whole = turn.now.steady - since;
    // Usually the other node reports no wait and there was no stall.
    if (theirs.total.us == 0 && turn.stall.ended.us <= since.us) {
        rest.time = whole;
        add(since, rest);
        idle_since_ = turn.now.steady;
        return;
    }
    wire::Wait there = theirs.longest;
    there.time = std::min(there.time, whole);
    rest.time = whole - std::min(theirs.total, whole);
    const Duration stalled = std::clamp(turn.stall.ended - std::max(turn.stall.began, since), Duration{0}, rest.time);
    rest.time = rest.time - stalled;
    add(since, there);
    add(since, {wire::WaitCause::stall, {}, {}, stalled});
    add(since, rest);
    idle_since_ = turn.now.steady;
}

void Waits::note_long_response(const port::Turn& turn, Instant sent, NodeId from, const wire::Waited& theirs,
                               const member::Members& members) {
    // A response from this node itself, as the leader of a serial table's key, involves no network.
    if (from == members.self().node) return note_long(turn, sent, {wire::WaitCause::queue}, theirs);
    note_long(turn, sent, {wire::WaitCause::network, from}, {theirs.longest.seen_at(from), theirs.total});
}

void Waits::note_long_sync(const port::Turn& turn, Instant since, const tables::WritePause& pause, NodeId self,
                           wire::WaitCause rest) {
    const Duration paused = std::min(pause.ended, turn.now.steady) - std::max(pause.began, since);
    note_long(turn, since, {rest},
              paused.us > 0 ? wire::Waited{wire::Wait::write_slowdown(self, paused), paused} : wire::Waited{});
}

void Waits::include(const port::Turn& turn, const Waits& part) {
    if (part.longest_.cause == wire::WaitCause::none) return;
    add(part.arrived_, part.longest_);
    idle_since_ = turn.now.steady;
}

}  // namespace ashlar::request
