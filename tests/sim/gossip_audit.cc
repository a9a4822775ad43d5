#include "gossip_audit.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {

void GossipAudit::record(const wire::RosterEntry& self) {
    History& history = histories_[{self.node, self.incarnation}];
    history.is_reused = history.is_reused || self.heartbeat < history.last;
    // If the node has sent two heartbeats since the last call, record the nodes that it reports as unreachable for both
    // heartbeats.
    if (self.heartbeat == history.last + 2)
        for (NodeId accused : self.accuses) history.accusations.insert({history.last + 1, accused});
    history.last = self.heartbeat;
    history.highest = std::max(history.highest, self.heartbeat);
    for (NodeId accused : self.accuses) history.accusations.insert({self.heartbeat, accused});
}

std::optional<std::string> GossipAudit::check(const member::Members& members, Instant now) {
    Observer& observer = observers_[members.self().node];
    if (now < observer.next) return std::nullopt;
    observer.next = now + milliseconds(500);
    auto before = std::exchange(observer.times_withdrawn, {});
    for (const member::MemberStatus& seen : members.standings()) {
        const wire::RosterEntry& entry = *seen.entry;
        const std::uint64_t heartbeat = members.heartbeat(entry.node);
        if (heartbeat > histories_[{entry.node, entry.incarnation}].highest)
            return kit::text("it takes heartbeat ", heartbeat, " as a sign of life of ", entry.name,
                             ", which never sent it");
        for (NodeId accuser : seen.accusers) {
            const wire::RosterEntry* author = members.entry(accuser);
            if (author == nullptr) continue;
            const History& history = histories_[{accuser, author->incarnation}];
            if (history.is_reused || history.accusations.contains({members.heartbeat(accuser), entry.node})) continue;
            const std::pair accusation{accuser, entry.node};
            if ((observer.times_withdrawn[accusation] = before[accusation] + 1) == 3)
                return kit::text("it counts an accusation of ", entry.name, " that ", author->name,
                                 " has withdrawn; it has heard heartbeat ", members.heartbeat(accuser),
                                 " and holds the entry of ", author->heartbeat, " with news age ", author->news_age);
        }
    }
    return std::nullopt;
}

}  // namespace ashlar::sim
