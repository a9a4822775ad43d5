// Blocks read from the disk, kept within a budget of bytes.
//
// Shared by the loop and the lanes. A shard is guarded by a flag that is only ever tried: who finds it taken
// goes on without the cache (the loop then sends the read to a lane, a lane reads the disk), so nobody waits.
// Shards are found by hash, blocks leave by the clock rule (a hit buys one more round). A full shard takes a block
// only when it is offered for the second time: most reads of data much larger than the cache find nothing there anyway,
// and would each push a block out and write into memory that the processor has to fetch first.
//
// A block that had to be fetched from the disk is kept for a moment even if it is refused, because an overwrite reads
// it up to three times: for the old version, and before and after the write for the Merkle tree.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::lsm {

using BlockPtr = std::shared_ptr<const Bytes>;

class BlockCache {
public:
    explicit BlockCache(std::uint64_t budget_bytes, std::uint64_t block_bytes);

    BlockPtr find(std::uint64_t file, std::uint64_t offset) noexcept;
    /// Why a block is offered, which decides what a full shard does with it the first time.
    enum class Offer : std::uint8_t {
        from_memory,  ///< It is cheap to read again, and is refused.
        from_disk,    ///< It is kept for a moment.
        wanted,       ///< Its entries were read before, so it is taken at once.
    };
    void keep(std::uint64_t file, std::uint64_t offset, const BlockPtr& block,
              Offer offer = Offer::from_memory) noexcept;

    std::uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    std::uint64_t hits() const { return hits_.load(std::memory_order_relaxed); }
    std::uint64_t misses() const { return misses_.load(std::memory_order_relaxed); }

private:
    struct Slot {
        std::uint64_t file = 0;
        std::uint64_t offset = 0;
        BlockPtr block;
        std::uint32_t next = 0;  ///< 1 + index in the chain of its bucket
        bool used = false;       ///< hit since the hand last passed
    };
    struct Shard {
        std::atomic_flag taken = ATOMIC_FLAG_INIT;
        std::vector<std::uint32_t> buckets;
        std::vector<std::uint16_t> refused;  ///< by bucket: some bits of the hash of the last block that was not taken
        std::vector<Slot> slots;
        std::vector<Slot> recent;  ///< Refused blocks by their hash. Each stays until another one needs its place.
        std::vector<std::uint32_t> free;
        std::size_t hand = 0;
        std::uint64_t bytes = 0;
    };
    static constexpr std::size_t shard_count = 16;

    static std::uint64_t hash(std::uint64_t file, std::uint64_t offset);
    Slot* find_in(Shard& shard, std::uint64_t hash, std::uint64_t file, std::uint64_t offset);
    void keep_briefly(Shard& shard, std::uint64_t hash, Slot& block);
    /// Takes out blocks until `bytes` more fit; what leaves is freed by the caller, outside the guard.
    void make_room(Shard& shard, std::uint64_t bytes, std::vector<BlockPtr>& leaving);
    void take_out(Shard& shard, std::uint32_t index, std::vector<BlockPtr>& leaving);

    std::uint64_t shard_budget_;
    std::uint64_t recent_cost_max_;  ///< Larger blocks would exceed the part of the budget that `recent` has.
    std::vector<Shard> shards_;
    std::atomic<std::uint64_t> bytes_{0};
    std::atomic<std::uint64_t> hits_{0};
    std::atomic<std::uint64_t> misses_{0};
};

}  // namespace ashlar::lsm
