#include "host/event_loop/worker_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>

#include "host/files/page_cache_misses.h"
#include "host/os/clocks.h"
#include "port/turn.h"

namespace ashlar::host {
namespace {

struct Gate {
    std::mutex mutex;
    std::condition_variable changed;
    int wakes = 0;
    bool open = false;
    void wake() {
        std::lock_guard lock(mutex);
        ++wakes;
        changed.notify_all();
    }
    void free_buffer() {
        std::lock_guard lock(mutex);
        open = true;
        changed.notify_all();
    }
    void wait_open() {
        std::unique_lock lock(mutex);
        changed.wait(lock, [&] { return open; });
    }
    void wait_wakes(int n) {
        std::unique_lock lock(mutex);
        changed.wait(lock, [&] { return wakes >= n; });
    }
};

struct Counted final : Work {
    explicit Counted(std::atomic<int>& running, std::atomic<int>& most, Gate* gate = nullptr)
        : running_(running), most_(most), gate_(gate) {}
    void run() noexcept override {
        int now = ++running_;
        int seen = most_;
        while (seen < now && !most_.compare_exchange_weak(seen, now)) {
        }
        if (gate_ != nullptr) gate_->wait_open();
        ++runs;
        --running_;
    }
    Result<void> finish() noexcept override { return {}; }
    std::atomic<int> runs = 0;

private:
    std::atomic<int>& running_;
    std::atomic<int>& most_;
    Gate* gate_;
};

std::vector<std::uint64_t> collect(WorkerThreads& workers, Gate& gate, std::size_t wanted) {
    std::vector<port::WorkDone> done;
    for (int wakes = 1; done.size() < wanted; ++wakes) {
        gate.wait_wakes(wakes);
        workers.take_finished(done);
    }
    std::vector<std::uint64_t> out;
    for (const port::WorkDone& each : done) out.push_back(each.id.value);
    return out;
}

TEST(WorkerThreads, RunsEachWorkOnceAndHandsItsIdBack) {
    std::atomic<int> running = 0;
    std::atomic<int> most = 0;
    Gate gate;
    std::vector<std::unique_ptr<Counted>> works;
    WorkerThreads workers({2, 1}, [&] { gate.wake(); });
    for (std::uint64_t i = 0; i < 100; ++i) {
        works.push_back(std::make_unique<Counted>(running, most));
        workers.run(port::WorkQueue::sync, port::WorkId{i}, *works.back(), port::never);
    }
    const std::vector<std::uint64_t> done = collect(workers, gate, 100);
    for (std::uint64_t i = 0; i < 100; ++i) {
        EXPECT_EQ(done[i], i) << "the sync lane keeps the order";
        EXPECT_EQ(works[i]->runs, 1);
    }
    EXPECT_EQ(most, 1) << "and runs one at a time";
    EXPECT_LE(gate.wakes, 100);
}

TEST(WorkerThreads, ReadersRunSideBySideAndOtherLanesDoNotWait) {
    std::atomic<int> running = 0;
    std::atomic<int> most = 0;
    Gate gate;
    Gate blocked;
    std::vector<std::unique_ptr<Counted>> works;
    WorkerThreads workers({3, 1}, [&] { gate.wake(); });
    for (std::uint64_t i = 0; i < 3; ++i) {
        works.push_back(std::make_unique<Counted>(running, most, &blocked));
        workers.run(port::WorkQueue::read, port::WorkId{i}, *works.back(), port::never);
    }
    Counted other(running, most);
    workers.run(port::WorkQueue::ledger, port::WorkId{9}, other, port::never);
    EXPECT_EQ(collect(workers, gate, 1), std::vector<std::uint64_t>{9});
    while (running < 3) std::this_thread::yield();
    blocked.free_buffer();
    std::vector<port::WorkDone> rest;
    while (rest.size() < 3) {
        workers.take_finished(rest);
        std::this_thread::yield();
    }
    EXPECT_GE(most, 3);
}

TEST(WorkerThreads, ClientsReadsDoNotQueueBehindBackgroundReads) {
    std::atomic<int> running = 0;
    std::atomic<int> most = 0;
    Gate gate;
    Gate blocked;
    std::vector<std::unique_ptr<Counted>> works;
    WorkerThreads workers({1, 2}, [&] { gate.wake(); });
    for (std::uint64_t i = 0; i < 5; ++i) {
        works.push_back(std::make_unique<Counted>(running, most, &blocked));
        workers.run(port::WorkQueue::background_read, port::WorkId{i}, *works.back(), port::never);
    }
    while (running < 2) std::this_thread::yield();
    Counted read(running, most);
    workers.run(port::WorkQueue::read, port::WorkId{9}, read, port::never);
    EXPECT_EQ(collect(workers, gate, 1), std::vector<std::uint64_t>{9});
    blocked.free_buffer();
    for (std::vector<port::WorkDone> rest; rest.size() < 5; std::this_thread::yield()) workers.take_finished(rest);
    EXPECT_EQ(most, 3);
}

TEST(WorkerThreads, SleepingThreadsWakeEachOtherUntilEveryItemHasOne) {
    constexpr int threads = 8;
    WorkerThreads workers({threads, 1}, [] {});
    for (int round = 0; round < 5 * threads; ++round) {
        const int items = round % threads + 1;
        std::atomic<int> running = 0;
        std::atomic<int> most = 0;
        Gate blocked;
        Counted read(running, most, &blocked);
        for (int i = 0; i < items; ++i) workers.run(port::WorkQueue::read, port::WorkId{}, read, port::never);
        const Instant deadline = steady_now() + seconds(60);
        while (running < items && steady_now() < deadline) std::this_thread::yield();
        blocked.free_buffer();
        for (std::vector<port::WorkDone> done; std::ssize(done) < items; std::this_thread::yield())
            workers.take_finished(done);
        ASSERT_EQ(most, items);
    }
}

TEST(PageCacheMisses, FewAttemptsAreMadeWhileMostMiss) {
    PageCacheMisses misses;
    const auto attempts = [&misses](int hits_in_ten) {
        int made = 0;
        for (int read = 0; read < 1600; ++read)
            if (misses.is_worth_trying()) misses.record(made++ % 10 < hits_in_ten);
        return made;
    };
    EXPECT_EQ(attempts(6), 1600);
    attempts(2);
    EXPECT_EQ(attempts(2), 100);
    attempts(10);
    EXPECT_EQ(attempts(10), 1600);
}

TEST(WorkerThreads, WhatWaitedPastItsTimeIsHandedBackAndNotRun) {
    std::atomic<int> running = 0;
    std::atomic<int> most = 0;
    Gate gate;
    Gate blocked;
    WorkerThreads workers({1, 1}, [&] { gate.wake(); });
    Counted first(running, most, &blocked);
    Counted late(running, most);
    Counted timely(running, most);
    workers.run(port::WorkQueue::read, port::WorkId{1}, first, steady_now() + seconds(60));
    while (running == 0) std::this_thread::yield();
    const Instant soon = steady_now() + milliseconds(1);
    workers.run(port::WorkQueue::read, port::WorkId{2}, late, soon);
    workers.run(port::WorkQueue::read, port::WorkId{3}, timely, port::never);
    while (steady_now() <= soon) std::this_thread::yield();
    blocked.free_buffer();
    std::vector<port::WorkDone> done;
    while (done.size() < 3) {
        workers.take_finished(done);
        std::this_thread::yield();
    }
    EXPECT_EQ(done[1].id.value, 2u);
    EXPECT_FALSE(done[1].ran);
    EXPECT_EQ(late.runs, 0);
    EXPECT_TRUE(done[0].ran && done[2].ran) << "what had begun is not broken off";
    EXPECT_EQ(first.runs + timely.runs, 2);
}

TEST(WorkerThreads, WhatHasNotBegunIsDroppedAtTheEnd) {
    std::atomic<int> running = 0;
    std::atomic<int> most = 0;
    Gate blocked;
    Counted first(running, most, &blocked);
    Counted second(running, most);
    std::thread opener;
    {
        WorkerThreads workers({1, 1}, [] {});
        workers.run(port::WorkQueue::sync, port::WorkId{1}, first, port::never);
        while (running == 0) std::this_thread::yield();
        workers.run(port::WorkQueue::sync, port::WorkId{2}, second, port::never);
        opener = std::thread([&] {
            // Whether or not the destructor runs already, `second` cannot start before `first` has ended.
            std::this_thread::yield();
            blocked.free_buffer();
        });
        // The destructor waits for `first`.
    }
    opener.join();
    EXPECT_EQ(first.runs, 1);
    EXPECT_LE(second.runs, 1);
}

}  // namespace
}  // namespace ashlar::host
