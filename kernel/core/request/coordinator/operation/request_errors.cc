#include "request/coordinator/operation/request_errors.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::request {

Error table_dropped() {
    return fail(Code::not_found, "the table has been dropped");
}

Error not_asked() {
    return fail(Code::unavailable, "a replica of the key cannot be reached, or its send queue is full");
}

Error too_few(const Operation& op, View what) {
    if (!op.trouble.detail.empty()) return op.trouble;
    const bool some_lack = std::any_of(op.asks.begin(), op.asks.end(), [](const ReplicaRequest& ask) {
        return ask.target.owner() &&
               (ask.state == ReplicaRequest::State::lacks || ask.state == ReplicaRequest::State::no);
    });
    return fail(Code::unavailable, kit::text("too few replicas of the key ", some_lack ? what : "are up"));
}

Error too_late(const Operation& op) {
    std::string why = "while it was queued on this node";
    if (op.stage() == Stage::forwarded)
        why = "before the coordinator of the write responded";
    else if (op.stage() == Stage::with_leader)
        why = "before the key's leader reached a majority of the replicas";
    else if (const auto lack = op.quorum.lack())
        why = kit::text("after ", lack->did, " of ", lack->must, " required replicas", lack->place(), " had responded");
    return fail(Code::timed_out, "the request timed out " + why);
}

}  // namespace ashlar::request
