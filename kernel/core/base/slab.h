// Slots for things that wait, named by ids that cannot be mistaken for a later tenant's.
//
// A slot keeps its memory between tenants, so a busy node allocates nothing per order once it is warm. An id
// carries the slot's generation: after give_back() it finds nothing. References stay valid until give_back().
// One thread. T has clear(), called when a slot is given back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace ashlar::base {

/// Names a tenant of a slab. A default one names nobody.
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
        Slot& slot = at(index);
        slot.used = true;
        ++used_;
        return SlotId{index, slot.generation};
    }
    /// The tenant, or nullptr when it has left.
    T* find(SlotId id) {
        if (id.index >= size_) return nullptr;
        Slot& slot = at(id.index);
        return slot.used && slot.generation == id.generation ? &slot.value : nullptr;
    }
    /// Who lives in a slot now; a default id when nobody does.
    SlotId tenant(std::uint32_t index) const {
        return index < size_ && at(index).used ? SlotId{index, at(index).generation} : SlotId{};
    }
    void give_back(SlotId id) {
        if (find(id) == nullptr) return;
        Slot& slot = at(id.index);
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
    Slot& at(std::uint32_t index) const { return pieces_[index / piece][index % piece]; }

    static constexpr std::uint32_t piece = 16;
    // A piece never moves. A deque would divide by the size of a slot to find one, many times in a request.
    std::vector<std::unique_ptr<Slot[]>> pieces_;
    std::uint32_t size_ = 0;
    std::vector<std::uint32_t> free_;
    std::size_t used_ = 0;
};

}  // namespace ashlar::base
