#include "repair/session/awaited_proofs.h"

#include <utility>

namespace ashlar::repair {

std::optional<WallTime> AwaitedProofs::clock(Instant now) const {
    return is_recent(now) && last_->withheld_by.empty() ? std::optional(last_->wall) : std::nullopt;
}

std::vector<NodeId> AwaitedProofs::withheld_by(Instant now) const {
    return is_recent(now) ? last_->withheld_by : std::vector<NodeId>{};
}

void AwaitedProofs::await(const port::Turn& turn, const std::vector<Proof>& proofs) {
    next_.insert(next_.end(), proofs.begin(), proofs.end());
    if (!is_open_) request(turn);
}

void AwaitedProofs::request(const port::Turn& turn) {
    is_open_ = true;
    requested_ = std::exchange(next_, {});
    survey_.request(turn, [this, generation = generation_](const port::Turn& later, const Clearance& found) {
        is_open_ = false;
        const std::vector<Proof> proofs = std::exchange(requested_, {});
        if (generation == generation_) {
            last_ = found;
            last_at_ = later.now.steady;
            if (found.withheld_by.empty())
                for (const Proof& proof : proofs) proven_(later, proof);
        }
        if (!next_.empty()) request(later);
    });
}

void AwaitedProofs::clear() {
    ++generation_;
    next_.clear();
    last_.reset();
}

}  // namespace ashlar::repair
