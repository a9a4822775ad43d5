// A pool of reusable slots, named by IDs that cannot be mistaken for those of a slot's later tenants.
//
// A slot keeps its memory between tenants, so a warm node allocates nothing per request. An ID includes the slot's
// generation, so it finds nothing after give_back(), which also calls T::clear(). The pool is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "kit/invariant.h"

namespace ashlar::base {

/// Names a tenant of a slab. A default ID names no tenant.
struct SlotId {
    std::uint32_t index = ~std::uint32_t{0};
    std::uint32_t generation = 0;
    bool given() const { return generation != 0; }
    bool operator==(const SlotId&) const = default;
};

template <class T>
class Slab {
public:
    SlotId take() {
        if (free_.empty()) {
            if (size_ % piece == 0) pieces_.push_back(std::make_unique<Slot[]>(piece));
            free_.push_back(size_++);
        }
        std::uint32_t index = free_.back();
        free_.pop_back();
        Slot& slot = slot_at(index);
        slot.used = true;
        ++used_;
        return SlotId{index, slot.generation};
    }
    /// Returns the tenant, or nullptr if it has left.
    T* find(SlotId id) {
        if (id.index >= size_) return nullptr;
        Slot& slot = slot_at(id.index);
        return slot.used && slot.generation == id.generation ? &slot.value : nullptr;
    }
    /// Returns a tenant that cannot have left.
    [[gnu::always_inline]] T& at(SlotId id, kit::SourceLine where = kit::SourceLine::here()) {
        return kit::existing(find(id), "a slot is not used after it was freed", where);
    }
    /// Returns the ID of the slot's current tenant, or a default ID if the slot is free.
    SlotId tenant(std::uint32_t index) const {
        return index < size_ && slot_at(index).used ? SlotId{index, slot_at(index).generation} : SlotId{};
    }
    void give_back(SlotId id) {
        if (find(id) == nullptr) return;
        Slot& slot = slot_at(id.index);
        slot.value.clear();
        slot.used = false;
        // 0 is kept for "nobody".
        if (++slot.generation == 0) slot.generation = 1;
        free_.push_back(id.index);
        --used_;
    }
    std::size_t used() const { return used_; }
    std::size_t slots() const { return size_; }

private:
    struct Slot {
        T value;
        std::uint32_t generation = 1;
        bool used = false;
    };
    Slot& slot_at(std::uint32_t index) const { return pieces_[index / piece][index % piece]; }

    static constexpr std::uint32_t piece = 16;
    // A piece never moves. A deque would divide by the size of a slot to find one, many times in a request.
    std::vector<std::unique_ptr<Slot[]>> pieces_;
    std::uint32_t size_ = 0;
    std::vector<std::uint32_t> free_;
    std::size_t used_ = 0;
};

}  // namespace ashlar::base
