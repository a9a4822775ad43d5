// The storage threads: they run Work that may block, and report its id back to the loop.
//
// Each of the two read queues starts threads as it needs them, up to its limit. The other queues have one thread each,
// so their work never overlaps. run() is called on the loop. `ready` is called on a worker thread when the first
// finished id waits for take_finished(), so one wake-up of the loop serves a batch. The node owns the Work objects
// throughout. Work whose deadline has passed is reported back without being run.
//
// docs/internals/code.md, "Threads", lists the others.
#pragma once

#include <array>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "host/files/sync_times.h"
#include "port/effects.h"

namespace ashlar::host {

/// The largest numbers of threads for the queues read and background_read.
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
    /// Appends the finished work to `out`, in the order it ended.
    void take_finished(std::vector<port::WorkDone>& out);
    /// Of the queue sync.
    const SyncTimes& sync_times() const { return sync_times_; }

private:
    struct Piece {
        port::WorkId id;
        Work* work = nullptr;
        Instant until;
    };
    struct Queue {
        std::mutex mutex;
        std::condition_variable arrived;
        std::deque<Piece> pieces;
        bool closed = false;
        std::size_t busy = 0;     ///< The threads that are running a piece.
        std::size_t threads = 0;  ///< Only the loop uses this and `threads_most`.
        std::size_t threads_most = 1;
    };
    void start_thread(std::size_t lane);
    void serve(Queue& queue);

    std::function<void()> ready_;
    std::array<Queue, port::work_queues> queues_;  ///< indexed by port::WorkQueue
    SyncTimes sync_times_;
    std::mutex finished_mutex_;
    std::vector<port::WorkDone> finished_;
    std::vector<std::jthread> threads_;
};

}  // namespace ashlar::host
