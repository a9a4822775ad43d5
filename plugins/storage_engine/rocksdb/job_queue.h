// Replaces RocksDB's thread pools: flushes, compactions and file deletions wait here until a Work runs them.
#pragma once

#include <rocksdb/env.h>

#include <algorithm>
#include <deque>
#include <mutex>

namespace ashlar::rocks {

class JobQueue {
public:
    using Priority = rocksdb::Env::Priority;
    /// RocksDB also deletes obsolete files at the priority of flushes.
    static constexpr Priority flush = Priority::HIGH, compaction = Priority::LOW;

    struct Job {
        void (*run)(void*);
        void (*cancel)(void*);
        void* argument;
        void* tag;
        Priority priority;
    };

    void add(const Job& job) {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(job);
    }

    int cancel(void* tag, Priority priority) {
        const std::lock_guard lock(mutex_);
        return static_cast<int>(std::erase_if(jobs_, [&](const Job& job) {
            if (job.tag != tag || job.priority != priority) return false;
            if (job.cancel) job.cancel(job.argument);
            return true;
        }));
    }

    bool has(Priority priority) const {
        const std::lock_guard lock(mutex_);
        return std::ranges::find(jobs_, priority, &Job::priority) != jobs_.end();
    }

    /// Runs the oldest job of this priority, and returns false if there is none.
    bool run(Priority priority) {
        std::unique_lock lock(mutex_);
        const auto next = std::ranges::find(jobs_, priority, &Job::priority);
        if (next == jobs_.end()) return false;
        const Job job = *next;
        jobs_.erase(next);
        lock.unlock();
        job.run(job.argument);
        return true;
    }

private:
    mutable std::mutex mutex_;
    std::deque<Job> jobs_;
};

}  // namespace ashlar::rocks
