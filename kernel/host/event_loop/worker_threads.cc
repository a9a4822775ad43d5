#include "host/event_loop/worker_threads.h"

#include <system_error>
#include <utility>

#include "host/os/clocks.h"
#include "host/os/threads.h"
#include "port/turn.h"

namespace ashlar::host {
namespace {

constexpr std::array<const char*, port::work_queues> thread_names{"sync", "read", "maintain", "ledger", "plan", "scan"};

}  // namespace

WorkerThreads::WorkerThreads(ReadThreads read_threads, std::function<void()> ready) : ready_(std::move(ready)) {
    queues_[static_cast<std::size_t>(port::WorkQueue::read)].threads_most = read_threads.clients;
    queues_[static_cast<std::size_t>(port::WorkQueue::background_read)].threads_most = read_threads.background;
    for (std::size_t lane = 0; lane < queues_.size(); ++lane) start_thread(lane);
}

void WorkerThreads::start_thread(std::size_t lane) {
    threads_.emplace_back([this, lane] {
        enter_thread(thread_names[lane]);
        if (lane == static_cast<std::size_t>(port::WorkQueue::sync)) sync_times_.measure_this_thread();
        if (lane == static_cast<std::size_t>(port::WorkQueue::read)) DiskReads::this_thread().reads = &disk_reads_;
        serve(queues_[lane]);
    });
    ++queues_[lane].threads;
}

WorkerThreads::~WorkerThreads() {
    for (Queue& queue : queues_) {
        std::lock_guard lock(queue.mutex);
        queue.closed = true;
        for (std::size_t i = 0; i < queue.sleeping; ++i) queue.arrived.release();
    }
}

void WorkerThreads::run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) {
    Queue& queue = queues_[static_cast<std::size_t>(lane)];
    std::unique_lock lock(queue.mutex);
    queue.pieces.push_back(Piece{id, &work, until});
    const bool must_wait = queue.busy + queue.pieces.size() > queue.threads;
    if (must_wait) queue.pieces.back().queued_at = steady_now();
    queue.unlock_and_wake(lock);
    if (!must_wait || queue.threads >= queue.threads_most) return;
    try {
        start_thread(static_cast<std::size_t>(lane));
    } catch (const std::system_error&) {
        // The system allows no more threads at present, so the existing ones do the work.
    }
}

void WorkerThreads::Queue::unlock_and_wake(std::unique_lock<std::mutex>& lock) {
    const bool wakes = !pieces.empty() && sleeping != 0 && !std::exchange(is_waking, true);
    lock.unlock();
    if (wakes) arrived.release();
}

void WorkerThreads::serve(Queue& queue) {
    for (bool was_busy = false;; was_busy = true) {
        Piece piece;
        {
            std::unique_lock lock(queue.mutex);
            if (was_busy) --queue.busy;
            while (!queue.closed && queue.pieces.empty()) {
                ++queue.sleeping;
                lock.unlock();
                queue.arrived.acquire();
                lock.lock();
                --queue.sleeping;
                queue.is_waking = false;
            }
            if (queue.closed) return;
            piece = queue.pieces.front();
            queue.pieces.pop_front();
            ++queue.busy;
            queue.unlock_and_wake(lock);
        }
        const Instant now = steady_now();
        DiskReads::this_thread().waited = piece.queued_at == Instant{0} ? Duration{0} : now - piece.queued_at;
        const bool timely = now <= piece.until;
        if (timely) piece.work->run();
        bool first = false;
        {
            std::lock_guard lock(finished_mutex_);
            first = finished_.empty();
            finished_.push_back(port::WorkDone{piece.id, timely});
        }
        if (first) ready_();
    }
}

void WorkerThreads::take_finished(std::vector<port::WorkDone>& out) {
    std::lock_guard lock(finished_mutex_);
    out.insert(out.end(), finished_.begin(), finished_.end());
    finished_.clear();
}

}  // namespace ashlar::host
