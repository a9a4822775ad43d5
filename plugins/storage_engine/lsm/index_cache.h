// Keeps the indexes and Bloom filters of sections in memory, within a budget of bytes.
//
// Each SSTable has a shelf with a slot for each section, so a look-up needs no hash table, and the memory is freed with
// the file. Indexes are evicted by the clock rule. The event loop never waits: if another thread is changing a slot or
// making room at that moment, it goes on without the cache.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "table_format.h"
#include "try_lock.h"

namespace ashlar::lsm {

class IndexCache {
public:
    explicit IndexCache(std::uint64_t budget_bytes) : budget_bytes_(budget_bytes) {}

    enum class Offer : std::uint8_t {
        needed,   ///< Other indexes are evicted for it.
        if_room,  ///< It may never be used again, and is kept only while the cache is not full.
    };

    class Shelf : public std::enable_shared_from_this<Shelf> {
    public:
        Shelf(std::shared_ptr<IndexCache> cache, std::size_t sections);
        ~Shelf();
        Shelf(const Shelf&) = delete;
        Shelf& operator=(const Shelf&) = delete;

        IndexPtr find(std::size_t section, bool may_wait);
        void keep(std::size_t section, IndexPtr index, Offer offer);
        /// Like find(), but the index is never evicted afterwards. This is for one whose copy on disk is damaged.
        IndexPtr pin(std::size_t section);
        std::size_t memory_bytes() const { return sizeof *this + slots_.size() * sizeof(Slot); }

    private:
        friend class IndexCache;
        struct Slot {
            SharedTryMutex mutex;  ///< guards `index`
            std::atomic<bool> is_filled = false;
            std::atomic<bool> was_used = false;  ///< since the hand of the clock last passed
            std::atomic<bool> is_pinned = false;
            IndexPtr index;
        };

        std::shared_ptr<IndexCache> cache_;
        std::vector<Slot> slots_;
        bool is_listed_ = false;  ///< in the cache's `shelves_`
    };

    std::uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    /// The number of indexes that were read from a file.
    std::uint64_t misses() const { return misses_.load(std::memory_order_relaxed); }
    void count_miss() { misses_.fetch_add(1, std::memory_order_relaxed); }

private:
    bool has_room(std::uint64_t bytes) const { return this->bytes() + bytes <= budget_bytes_; }
    void list(Shelf& shelf);
    void make_room(std::uint64_t bytes);
    void pass(Shelf::Slot& slot);

    const std::uint64_t budget_bytes_;
    std::atomic<std::uint64_t> bytes_{0};
    std::atomic<std::uint64_t> misses_{0};
    std::atomic_flag taken_ = ATOMIC_FLAG_INIT;  ///< guards the members below
    std::vector<std::weak_ptr<Shelf>> shelves_;
    std::size_t sweep_at_ = 64;
    std::size_t hand_shelf_ = 0, hand_slot_ = 0;
};

}  // namespace ashlar::lsm
