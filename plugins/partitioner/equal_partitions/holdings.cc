#include "holdings.h"

#include <algorithm>

namespace ashlar::equal_partitions {

std::int64_t Effect::gain_of(std::uint32_t member) const {
    const auto found = std::ranges::find(changes, member, &std::pair<std::uint32_t, std::int64_t>::first);
    return found == changes.end() ? 0 : found->second;
}

Holdings::Holdings(Owners owners, std::span<const Member> members, std::uint32_t window)
    : owners_(std::move(owners)), sites_(members), window_(window), held_(members.size()) {
    Replicas replicas = replicas_of(0, {});
    for (std::size_t partition = owners_.size(); partition-- > 0;) {
        step_back(replicas, owners_[partition]);
        for (const std::uint32_t member : replicas) ++held_[member];
    }
}

std::uint32_t Holdings::owner_after(const Handover& handover, std::size_t partition) const {
    return handover.first <= partition && partition < handover.end ? handover.taker : owners_[partition];
}

Holdings::Replicas Holdings::replicas_of(std::size_t partition, const Handover& handover) const {
    Replicas out;
    out.reserve(window_);
    for (std::size_t i = 0; i < owners_.size() && out.size() < window_; ++i) {
        const std::uint32_t owner = owner_after(handover, (partition + i) % owners_.size());
        if (std::ranges::find(out, owner) == out.end()) out.push_back(owner);
    }
    return out;
}

/// Given the replica list of one partition, computes that of the previous partition, which is assigned to `owner`.
void Holdings::step_back(Replicas& replicas, std::uint32_t owner) const {
    if (!replicas.empty() && replicas.front() == owner) return;
    std::erase(replicas, owner);
    if (replicas.size() == window_) replicas.pop_back();
    replicas.insert(replicas.begin(), owner);
}

void Holdings::count_in(Effect& effect, const Replicas& replicas, std::int64_t partitions) const {
    for (std::size_t i = 0; i < replicas.size(); ++i) {
        auto change = std::ranges::find(effect.changes, replicas[i], &std::pair<std::uint32_t, std::int64_t>::first);
        if (change == effect.changes.end()) change = effect.changes.emplace(change, replicas[i], 0);
        change->second += partitions;
        for (std::size_t k = 0; k < i; ++k) {
            if (sites_.rack[replicas[k]] == sites_.rack[replicas[i]]) effect.same_rack += partitions;
            if (sites_.datacentre[replicas[k]] == sites_.datacentre[replicas[i]]) effect.same_datacentre += partitions;
        }
    }
}

/// Walks the ring backwards from the handover's last partition, until the old and the new replica lists agree.
Effect Holdings::effect_of(const Handover& handover) const {
    Effect out;
    Replicas before = replicas_of(handover.end, {}), after = replicas_of(handover.end, handover);
    const std::size_t size = owners_.size();
    const auto partition_at = [&](std::size_t step) { return (handover.end + size - 1 - step) % size; };
    for (std::size_t step = 0; step < size;) {
        const std::uint32_t old_owner = owners_[partition_at(step)];
        const std::uint32_t new_owner = owner_after(handover, partition_at(step));
        step_back(before, old_owner);
        step_back(after, new_owner);
        if (step >= handover.end - handover.first && before == after) break;
        std::int64_t alike = 0;
        for (; step < size && owners_[partition_at(step)] == old_owner &&
               owner_after(handover, partition_at(step)) == new_owner;
             ++step)
            ++alike;
        count_in(out, before, -alike);
        count_in(out, after, alike);
    }
    return out;
}

void Holdings::apply(const Handover& handover) {
    for (const auto& [member, gain] : effect_of(handover).changes) held_[member] += gain;
    for (std::size_t partition = handover.first; partition < handover.end; ++partition)
        owners_[partition] = handover.taker;
}

}  // namespace ashlar::equal_partitions
