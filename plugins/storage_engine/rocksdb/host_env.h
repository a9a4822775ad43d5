// The environment that RocksDB runs in: the host's disk and log, the job queue, and a clock that maintain() sets.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/system_clock.h>

#include <atomic>
#include <cstdarg>
#include <memory>

#include "ashlar/host.h"
#include "job_queue.h"

namespace ashlar::rocks {

class HostClock final : public rocksdb::SystemClockWrapper {
public:
    HostClock() : SystemClockWrapper(rocksdb::SystemClock::Default()) {}
    void set(WallTime now) { us_ = now.us; }
    WallTime now() const { return WallTime{us_}; }

    const char* Name() const override { return "AshlarClock"; }
    std::uint64_t NowMicros() override { return static_cast<std::uint64_t>(us_.load()); }
    std::uint64_t NowNanos() override { return NowMicros() * 1000; }
    std::uint64_t CPUMicros() override { return 0; }
    std::uint64_t CPUNanos() override { return 0; }
    void SleepForMicroseconds(int) override {}
    rocksdb::Status GetCurrentTime(std::int64_t* seconds) override {
        *seconds = us_ / 1'000'000;
        return rocksdb::Status::OK();
    }

private:
    std::atomic<std::int64_t> us_ = 1'000'000;
};

/// The engine reports failures itself, so RocksDB's own log is discarded.
class SilentLogger final : public rocksdb::Logger {
public:
    SilentLogger() : Logger(rocksdb::HEADER_LEVEL) {}
    void LogHeader(const char*, va_list) override {}
    void Logv(const char*, va_list) override {}
    void Logv(rocksdb::InfoLogLevel, const char*, va_list) override {}
};

class HostEnv final : public rocksdb::EnvWrapper {
public:
    HostEnv(const std::shared_ptr<rocksdb::FileSystem>& files, std::shared_ptr<HostClock> clock, JobQueue& jobs)
        : EnvWrapper(rocksdb::NewCompositeEnv(files)), jobs_(jobs) {
        file_system_ = files;
        system_clock_ = std::move(clock);
    }

    const char* Name() const override { return "AshlarEnv"; }
    void Schedule(void (*run)(void*), void* argument, Priority priority, void* tag, void (*cancel)(void*)) override {
        jobs_.add({run, cancel, argument, tag, priority});
    }
    int UnSchedule(void* tag, Priority priority) override { return jobs_.cancel(tag, priority); }
    int GetBackgroundThreads(Priority priority) override {
        return priority == JobQueue::flush || priority == JobQueue::compaction ? 1 : 0;
    }
    void SetBackgroundThreads(int, Priority) override {}
    void IncBackgroundThreadsIfNeeded(int, Priority) override {}

private:
    JobQueue& jobs_;
};

}  // namespace ashlar::rocks
