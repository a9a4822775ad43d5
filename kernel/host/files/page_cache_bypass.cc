#include "host/files/page_cache_bypass.h"

#include <algorithm>

#include "kit/hash.h"

namespace ashlar::host {
namespace {

constexpr std::uint64_t samples_per_decision = 256;
/// One request may read the same block several times. A block that is read again within this many samples therefore
/// does not count as a cache hit.
constexpr std::uint32_t repeat_samples = 8;
/// If this many such quick repetitions occur without a miss in between, the clients really are reading few blocks, so
/// further repetitions do count as hits.
constexpr std::uint64_t repeats_max = 16;
constexpr std::uint32_t sample_mask = 0xfff;
/// The page cache is bypassed once its predicted hit rate falls below 20%, until that rate reaches 30% again.
constexpr std::uint64_t bypass_below_percent = 20, bypass_until_percent = 30;

}  // namespace

void PageCacheBypass::configure(DirectReads mode, std::uint64_t memory_bytes) {
    mode_.store(mode, std::memory_order_relaxed);
    memory_bytes_ = memory_bytes;
}

bool PageCacheBypass::is_active() const {
    const DirectReads mode = mode_.load(std::memory_order_relaxed);
    if (mode != DirectReads::automatic) return mode == DirectReads::always;
    // The data files must also be more than twice the size of memory. Less data often stays cached from when it was
    // written.
    return are_hits_rare_.load(std::memory_order_relaxed) &&
           file_bytes_.load(std::memory_order_relaxed) / 2 > memory_bytes_;
}

void PageCacheBypass::record_read(std::uint64_t file, std::uint64_t offset, std::uint64_t length) {
    if (file_bytes_.load(std::memory_order_relaxed) / 2 <= memory_bytes_) return;
    if (mode_.load(std::memory_order_relaxed) != DirectReads::automatic) return;
    // The simulated cache has half of the memory. A block is sampled with a probability that is proportional to its
    // size, so that each slot stands for the same number of bytes.
    const std::uint64_t slot_bytes = std::max<std::uint64_t>(memory_bytes_ / 2 / slot_count, 1);
    const View place(reinterpret_cast<const char*>(&offset), sizeof offset);
    if (kit::hash64(place, file) % slot_bytes >= length) return;

    const std::uint64_t hash = kit::hash64(place, ~file);
    // A slot holds some bits of its block's hash, and below them the number of the sample that last read the block.
    const auto fingerprint = static_cast<std::uint32_t>(hash >> 32) & ~sample_mask;
    const auto number = static_cast<std::uint32_t>(samples_.load(std::memory_order_relaxed)) & sample_mask;
    const std::uint32_t before = slots_[hash % slot_count].exchange(fingerprint | number, std::memory_order_relaxed);
    const bool is_hit = (before & ~sample_mask) == fingerprint;
    if (!is_hit)
        repeats_.store(0, std::memory_order_relaxed);
    else if (((number - before) & sample_mask) < repeat_samples &&
             repeats_.fetch_add(1, std::memory_order_relaxed) < repeats_max)
        return;
    if (is_hit) hits_.fetch_add(1, std::memory_order_relaxed);
    const std::uint64_t samples = samples_.fetch_add(1, std::memory_order_relaxed) + 1;
    if (samples % samples_per_decision != 0) return;
    const std::uint64_t percent = hits_.exchange(0, std::memory_order_relaxed) * 100 / samples_per_decision;
    if (samples < slot_count) return;  // The simulated cache is still filling.
    const bool were_rare = are_hits_rare_.load(std::memory_order_relaxed);
    are_hits_rare_.store(percent < (were_rare ? bypass_until_percent : bypass_below_percent),
                         std::memory_order_relaxed);
}

}  // namespace ashlar::host
