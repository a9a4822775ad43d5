#include "index_cache.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

namespace ashlar::lsm {
namespace {

/// The allocator's headers for the five pieces of an index, and its control block.
constexpr std::uint64_t index_overhead = 112;
/// One call passes at most this many slots, because it may run on the event loop.
constexpr int clock_steps_max = 4096;

std::uint64_t cost_of(const SectionIndex& index) {
    return index.memory_bytes() + index_overhead;
}

}  // namespace

IndexCache::Shelf::Shelf(std::shared_ptr<IndexCache> cache, std::size_t sections)
    : cache_(std::move(cache)), slots_(sections) {}

IndexCache::Shelf::~Shelf() {
    for (const Slot& slot : slots_)
        if (slot.index != nullptr) cache_->bytes_.fetch_sub(cost_of(*slot.index), std::memory_order_relaxed);
}

IndexPtr IndexCache::Shelf::find(std::size_t section, bool may_wait) {
    Slot& slot = slots_[section];
    const auto lock = may_wait ? std::shared_lock(slot.mutex) : std::shared_lock(slot.mutex, std::try_to_lock);
    if (!lock) return nullptr;
    slot.was_used.store(true, std::memory_order_relaxed);
    return slot.index;
}

IndexPtr IndexCache::Shelf::pin(std::size_t section) {
    Slot& slot = slots_[section];
    const std::shared_lock lock(slot.mutex);
    slot.is_pinned = slot.index != nullptr;
    return slot.index;
}

void IndexCache::Shelf::keep(std::size_t section, IndexPtr index, Offer offer) {
    const std::uint64_t cost = cost_of(*index);
    const TryLock cache_lock(cache_->taken_);
    if (!cache_lock || cost > cache_->budget_bytes_) return;
    if (offer == Offer::needed) cache_->make_room(cost);
    Slot& slot = slots_[section];
    if (!cache_->has_room(cost) || slot.is_filled.load(std::memory_order_relaxed)) return;
    if (!std::exchange(is_listed_, true)) cache_->list(*this);
    const std::unique_lock lock(slot.mutex, std::try_to_lock);
    if (!lock) return;
    slot.index = std::move(index);
    slot.was_used = false;
    slot.is_filled.store(true, std::memory_order_relaxed);
    cache_->bytes_.fetch_add(cost, std::memory_order_relaxed);
}

void IndexCache::list(Shelf& shelf) {
    if (shelves_.size() >= sweep_at_) {
        std::erase_if(shelves_, [](const auto& one) { return one.expired(); });
        sweep_at_ = std::max<std::size_t>(64, shelves_.size() * 2);
    }
    shelves_.push_back(shelf.weak_from_this());
}

void IndexCache::make_room(std::uint64_t bytes) {
    for (int steps = 0; steps < clock_steps_max && !has_room(bytes) && !shelves_.empty(); ++steps) {
        if (hand_shelf_ >= shelves_.size()) hand_shelf_ = 0;
        if (const std::shared_ptr<Shelf> shelf = shelves_[hand_shelf_].lock()) {
            for (; hand_slot_ < shelf->slots_.size(); ++steps) {
                if (steps >= clock_steps_max || has_room(bytes)) return;
                pass(shelf->slots_[hand_slot_++]);
            }
        }
        ++hand_shelf_;
        hand_slot_ = 0;
    }
}

void IndexCache::pass(Shelf::Slot& slot) {
    if (!slot.is_filled.load(std::memory_order_relaxed)) return;
    IndexPtr evicted;  // It is declared before the lock, so that it is freed after the lock is released.
    const std::unique_lock lock(slot.mutex, std::try_to_lock);
    if (!lock || slot.is_pinned || slot.was_used.exchange(false)) return;
    evicted = std::move(slot.index);
    slot.is_filled.store(false, std::memory_order_relaxed);
    bytes_.fetch_sub(cost_of(*evicted), std::memory_order_relaxed);
}

}  // namespace ashlar::lsm
