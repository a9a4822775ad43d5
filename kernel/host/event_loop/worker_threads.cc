#include "host/event_loop/worker_threads.h"

#include <utility>

#include "host/os/clocks.h"
#include "host/os/threads.h"
#include "port/turn.h"

namespace ashlar::host {
namespace {

constexpr std::array<const char*, port::work_queues> thread_names{"sync", "read", "maintain", "ledger", "plan"};

}  // namespace

WorkerThreads::WorkerThreads(std::uint32_t read_threads, std::function<void()> ready) : ready_(std::move(ready)) {
    for (std::size_t lane = 0; lane < queues_.size(); ++lane) {
        std::uint32_t count = lane == static_cast<std::size_t>(port::WorkQueue::read) ? read_threads : 1;
        for (std::uint32_t i = 0; i < count; ++i) {
            threads_.emplace_back([this, lane] {
                enter_thread(thread_names[lane]);
                if (lane == static_cast<std::size_t>(port::WorkQueue::sync)) sync_times_.measure_this_thread();
                serve(queues_[lane]);
            });
        }
    }
}

WorkerThreads::~WorkerThreads() {
    for (Queue& queue : queues_) {
        std::lock_guard lock(queue.mutex);
        queue.closed = true;
        queue.arrived.notify_all();
    }
}

void WorkerThreads::run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) {
    Queue& queue = queues_[static_cast<std::size_t>(lane)];
    {
        std::lock_guard lock(queue.mutex);
        queue.pieces.push_back(Piece{id, &work, until});
    }
    queue.arrived.notify_one();
}

void WorkerThreads::serve(Queue& queue) {
    for (;;) {
        Piece piece;
        {
            std::unique_lock lock(queue.mutex);
            queue.arrived.wait(lock, [&] { return queue.closed || !queue.pieces.empty(); });
            if (queue.closed) return;
            piece = queue.pieces.front();
            queue.pieces.pop_front();
        }
        const bool timely = piece.until == port::never || steady_now() <= piece.until;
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
