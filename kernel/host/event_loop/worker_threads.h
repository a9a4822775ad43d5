// The storage threads, which run Work items that may block and report their completion to the event loop.
//
// Each of the two read queues starts threads on demand, up to its limit. The other queues have one thread each, so
// their items run one at a time. run() is called on the event loop. `ready` is called on a worker thread when the list
// of finished items becomes non-empty, so one wake-up of the loop serves a whole batch. The node keeps ownership of the
// Work objects. An item whose deadline has passed is reported back without being run.
//
// Only one thread of a queue is woken at a time, and it wakes the next if items remain. Under load, threads that return
// from the disk take many of the items first, which saves context switches and system calls of the event loop.
//
// The section "Threads" of docs/internals/code.md lists the other threads of a node.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "host/files/disk_reads.h"
#include "host/files/sync_times.h"
#include "host/os/semaphore.h"
#include "port/effects.h"

namespace ashlar::host {

/// The maximum numbers of threads for the work queues `read` and `background_read`.
struct ReadThreads {
    std::uint32_t clients = 1;
    std::uint32_t background = 1;
};

class WorkerThreads {
public:
    WorkerThreads(ReadThreads read_threads, std::function<void()> ready);
    /// Waits for running work, drops queued work and joins the threads.
    ~WorkerThreads();
    WorkerThreads(const WorkerThreads&) = delete;
    WorkerThreads& operator=(const WorkerThreads&) = delete;

    void run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until);
    /// Appends the finished work items to `out`, in the order of their completion.
    void take_finished(std::vector<port::WorkDone>& out);
    /// Returns the latencies of the commit log syncs, which run on the queue `sync`.
    const SyncTimes& sync_times() const { return sync_times_; }
    /// Returns the measurements of the disk reads for clients, which run on the queue `read`.
    DiskReads& disk_reads() { return disk_reads_; }

private:
    struct Piece {
        port::WorkId id;
        Work* work = nullptr;
        Instant until;
        Instant queued_at{0};  ///< Set only if no thread was free for the item.
    };
    struct Queue {
        std::mutex mutex;
        Semaphore arrived;
        std::deque<Piece> pieces;
        bool closed = false;
        bool is_waking = false;  ///< A thread has been woken, and has not looked at the queue yet.
        std::size_t sleeping = 0;
        std::size_t busy = 0;     ///< The number of threads that are running a work item.
        std::size_t threads = 0;  ///< Only the event loop accesses this member and `threads_most`.
        std::size_t threads_most = 1;

        /// Releases the lock, and wakes a thread if there is work for it and no other is about to wake.
        void unlock_and_wake(std::unique_lock<std::mutex>& lock);
    };
    void start_thread(std::size_t lane);
    void serve(Queue& queue);

    std::function<void()> ready_;
    std::array<Queue, port::work_queues> queues_;  ///< Indexed by port::WorkQueue.
    SyncTimes sync_times_;
    DiskReads disk_reads_;
    std::mutex finished_mutex_;
    std::vector<port::WorkDone> finished_;
    std::vector<std::jthread> threads_;
};

}  // namespace ashlar::host
