// Decides whether small reads bypass the page cache.
//
// If the data that clients read is several times larger than memory, nearly every read misses the page cache. Each
// then allocates a page and evicts another one, and reads whole pages although it needs only a part of them. Direct
// I/O avoids all of this.
//
// The real hit rate cannot be observed while the cache is bypassed, and it is low for any workload after a reboot. The
// rate is therefore predicted, by simulating a cache for a sample of the blocks that clients read. Any thread may use
// this class; a lost update only delays a decision.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace ashlar::host {

enum class DirectReads : std::uint8_t { never, automatic, always };

class PageCacheBypass {
public:
    /// Call this before the first read. `memory_bytes` is all the memory that the node may use.
    void configure(DirectReads mode, std::uint64_t memory_bytes);
    bool is_active() const;
    /// Stops the bypass for good, because the file system does not support it.
    void disable() { mode_.store(DirectReads::never, std::memory_order_relaxed); }

    void add_file(std::uint64_t bytes) { file_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
    void remove_file(std::uint64_t bytes) { file_bytes_.fetch_sub(bytes, std::memory_order_relaxed); }
    /// Records that a client needs a block which the storage engine has not cached.
    void record_read(std::uint64_t file, std::uint64_t offset, std::uint64_t length);

private:
    static constexpr std::uint64_t slot_count = 1024;

    std::atomic<DirectReads> mode_{DirectReads::never};
    std::uint64_t memory_bytes_ = 0;
    std::atomic<std::uint64_t> file_bytes_{0};
    std::array<std::atomic<std::uint32_t>, slot_count> slots_{};  ///< Fingerprints of the simulated cache's blocks.
    std::atomic<std::uint64_t> samples_{0};
    std::atomic<std::uint64_t> hits_{0};  ///< The simulated cache's hits since the last decision.
    std::atomic<std::uint64_t> repeats_{0};
    std::atomic<bool> are_hits_rare_{false};
};

}  // namespace ashlar::host
