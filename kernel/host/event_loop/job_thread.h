// A thread that runs jobs one at a time, and returns the finished jobs to the event loop in batches.
//
// The thread starts with the first job. Use the class only on the event loop.
#pragma once

#include <fcntl.h>
#include <sys/eventfd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "host/event_loop/reactor.h"
#include "host/os/threads.h"

namespace ashlar::host {

template <class Job>
class JobThread {
public:
    /// `work` runs each job on the thread, and `done` receives it on the event loop. The thread's `name` may be null.
    JobThread(Reactor& reactor, const char* name, std::function<void(Job&)> work,
              std::function<void(std::vector<Job>)> done)
        : name_(name), done_(std::move(done)), bell_(reactor.io()) {
        shared_->work = std::move(work);
    }
    /// Waits for the running job to finish, and discards the queued jobs.
    ~JobThread() {
        {
            const std::lock_guard lock(shared_->mutex);
            shared_->closed = true;
        }
        shared_->arrived.notify_one();
        if (thread_.joinable()) thread_.join();
    }
    /// Detaches the thread, so that the destructor does not wait for a hung job. `work` may then outlive this object.
    void abandon() {
        if (thread_.joinable()) thread_.detach();
    }

    /// Queues a job. Returns false if `most` jobs are already unfinished, or if the thread could not be started.
    bool add(Job job, std::size_t most = SIZE_MAX) {
        if (!thread_.joinable() && !start()) return false;
        {
            const std::lock_guard lock(shared_->mutex);
            if (shared_->queued.size() >= most) return false;
            shared_->queued.push_back(std::move(job));
        }
        shared_->arrived.notify_one();
        return true;
    }

private:
    struct SharedState {
        std::function<void(Job&)> work;
        std::mutex mutex;
        std::condition_variable arrived;
        std::deque<Job> queued;  ///< The running job stays at the front until it has finished.
        std::vector<Job> finished;
        bool closed = false;
        FileDescriptor bell{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

        void serve() {
            std::unique_lock lock(mutex);
            for (;;) {
                arrived.wait(lock, [this] { return closed || !queued.empty(); });
                if (closed) return;
                Job& job = queued.front();
                lock.unlock();
                work(job);
                lock.lock();
                finished.push_back(std::move(job));
                queued.pop_front();
                if (finished.size() == 1) (void)::eventfd_write(bell.get(), 1);
            }
        }
    };

    bool start() {
        boost::system::error_code error;
        if (!bell_.is_open()) bell_.assign(::fcntl(shared_->bell.get(), F_DUPFD_CLOEXEC, 0), error);
        if (error) return false;
        try {
            thread_ = std::thread([shared = shared_, name = name_] {
                if (name != nullptr) enter_thread(name);
                shared->serve();
            });
        } catch (const std::system_error&) {
            return false;
        }
        await();
        return true;
    }

    void await() {
        bell_.async_wait(bell_.wait_read, [this](const boost::system::error_code& error) {
            if (error) return;
            eventfd_t count = 0;
            (void)::eventfd_read(shared_->bell.get(), &count);
            std::unique_lock lock(shared_->mutex);
            std::vector<Job> all = std::exchange(shared_->finished, {});
            lock.unlock();
            if (!all.empty()) done_(std::move(all));
            await();
        });
    }

    const char* name_;
    std::function<void(std::vector<Job>)> done_;
    std::shared_ptr<SharedState> shared_ = std::make_shared<SharedState>();
    boost::asio::posix::stream_descriptor bell_;
    std::thread thread_;
};

}  // namespace ashlar::host
