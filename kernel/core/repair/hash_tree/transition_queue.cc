#include "repair/hash_tree/transition_queue.h"

#include <algorithm>

namespace ashlar::repair {

TransitionQueue::TransitionQueue(const Content& content) {
    lane(Transition::Kind::expiry).horizon = content.expires;
    lane(Transition::Kind::purge).horizon = content.forgotten;
}

void TransitionQueue::add(const Transition& transition, std::size_t capacity, Content& content) {
    if (transition.at <= content.latest(transition.kind)) return content.include(transition);
    Lane& own = lane(transition.kind);
    std::vector<Queued>& queued = own.queued;
    if (own.horizon <= transition.at) return;
    if (queued.size() >= capacity) {
        own.horizon = std::max(transition.at, queued[capacity - 1].at);
        if (queued.size() > capacity) own.horizon = std::min(own.horizon, queued[capacity].at);
        queued.erase(std::ranges::lower_bound(queued, own.horizon, {}, &Queued::at), queued.end());
    }
    if (transition.at < own.horizon)
        queued.insert(std::ranges::upper_bound(queued, transition.at, {}, &Queued::at),
                      Queued{transition.at, transition.delta});
    content.next(transition.kind) = own.next();
}

bool TransitionQueue::remove(const Transition& transition, Content& content) {
    if (transition.at <= content.latest(transition.kind)) {
        content += Delta{} - transition.delta;
        return true;
    }
    Lane& own = lane(transition.kind);
    if (own.horizon <= transition.at) return true;
    const auto first = std::ranges::lower_bound(own.queued, transition.at, {}, &Queued::at);
    const auto last = std::ranges::upper_bound(own.queued, transition.at, {}, &Queued::at);
    const auto found = std::ranges::find(first, last, transition.delta, &Queued::delta);
    if (found == last) return false;
    own.queued.erase(found);
    content.next(transition.kind) = own.next();
    return true;
}

void TransitionQueue::advance(const Keep& keep, Content& content) {
    for (const Transition::Kind kind : {Transition::Kind::expiry, Transition::Kind::purge}) {
        Lane& own = lane(kind);
        auto at = own.queued.begin();
        for (; at != own.queued.end(); ++at) {
            const Transition transition{kind, at->at, at->delta};
            if (!transition.is_due(keep)) break;
            content.include(transition);
        }
        own.queued.erase(own.queued.begin(), at);
        if (own.queued.empty()) own.queued.shrink_to_fit();
        content.next(kind) = own.next();
    }
}

std::optional<Content> TransitionQueue::after_expiries(WallTime now, Content content) const {
    const Lane& own = lanes_[static_cast<std::size_t>(Transition::Kind::expiry)];
    if (own.horizon <= now) return std::nullopt;
    auto at = own.queued.begin();
    for (; at != own.queued.end() && at->at <= now; ++at) content += at->delta;
    content.expires = at == own.queued.end() ? own.horizon : at->at;
    return content;
}

}  // namespace ashlar::repair
