// Locks that are held for a few instructions, and that the event loop only ever tries.
#pragma once

#include <atomic>
#include <cstdint>

namespace ashlar::lsm {

/// Holds a flag for one scope, if it was free.
class TryLock {
public:
    explicit TryLock(std::atomic_flag& flag) : flag_(flag), got_(!flag.test_and_set(std::memory_order_acquire)) {}
    ~TryLock() {
        if (got_) flag_.clear(std::memory_order_release);
    }
    TryLock(const TryLock&) = delete;
    TryLock& operator=(const TryLock&) = delete;
    explicit operator bool() const { return got_; }

private:
    std::atomic_flag& flag_;
    const bool got_;
};

/// A lock for many readers or one writer, for use with std::shared_lock and std::unique_lock. Readers never wait for
/// each other, so one that is preempted does not make the others spin. A writer can only try.
class SharedTryMutex {
public:
    bool try_lock() {
        std::uint32_t free = 0;
        return state_.compare_exchange_strong(free, writer, std::memory_order_acquire);
    }
    void unlock() { state_.fetch_sub(writer, std::memory_order_release); }

    bool try_lock_shared() {
        if (state_.fetch_add(1, std::memory_order_acquire) < writer) return true;
        unlock_shared();
        return false;
    }
    /// Spins while there is a writer, so only worker threads may call it.
    void lock_shared() {
        while (!try_lock_shared()) {
        }
    }
    void unlock_shared() { state_.fetch_sub(1, std::memory_order_release); }

private:
    static constexpr std::uint32_t writer = 1u << 31;
    std::atomic<std::uint32_t> state_{0};  ///< The number of readers, plus `writer` while there is one.
};

}  // namespace ashlar::lsm
