// Memory of memtables that were let go, kept for the next ones: fresh memory costs a page fault for every 4 KiB that is
// first written, which is more than all else a write does in the engine.
//
// Any thread. The guard is only tried: who finds it taken goes to the allocator, so nobody waits.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace ashlar::lsm {

using Piece = std::unique_ptr<char[]>;

class ArenaPool {
public:
    /// Keeps as much as one memtable of `memtable_bytes` takes.
    explicit ArenaPool(std::uint64_t memtable_bytes)
        : piece_bytes_(static_cast<std::size_t>(std::clamp<std::uint64_t>(memtable_bytes / 16, 4096, 1u << 20))),
          most_(static_cast<std::size_t>(memtable_bytes / piece_bytes_ + 1)) {
        kept_.reserve(most_);
    }

    std::size_t piece_bytes() const { return piece_bytes_; }
    /// One of piece_bytes().
    Piece take() {
        Piece out;
        if (!taken_.test_and_set(std::memory_order_acquire)) {
            if (!kept_.empty()) {
                out = std::move(kept_.back());
                kept_.pop_back();
            }
            taken_.clear(std::memory_order_release);
        }
        return out != nullptr ? std::move(out) : std::make_unique_for_overwrite<char[]>(piece_bytes_);
    }
    /// Frees about `bytes` of the kept pieces, because a memtable has taken that much memory elsewhere.
    void free_spare(std::size_t bytes) {
        if (taken_.test_and_set(std::memory_order_acquire)) return;
        kept_.resize(kept_.size() - std::min(kept_.size(), (bytes + piece_bytes_ - 1) / piece_bytes_));
        taken_.clear(std::memory_order_release);
    }
    /// What there is no room for stays in `pieces`.
    void give(std::vector<Piece>& pieces) noexcept {
        if (taken_.test_and_set(std::memory_order_acquire)) return;
        for (; !pieces.empty() && kept_.size() < most_; pieces.pop_back()) kept_.push_back(std::move(pieces.back()));
        taken_.clear(std::memory_order_release);
    }

private:
    const std::size_t piece_bytes_;
    const std::size_t most_;
    std::atomic_flag taken_ = ATOMIC_FLAG_INIT;
    std::vector<Piece> kept_;
};

}  // namespace ashlar::lsm
