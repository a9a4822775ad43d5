// Blocking work that is under way on a lane, and what shall happen when it is done.
//
// A room starts a piece here and gives the rest of its thought along; node hands WorkDone back. One thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "base/slab.h"
#include "port/turn.h"

namespace ashlar::port {

class Works {
public:
    /// Called on the loop with the outcome of finish(); the work is destroyed after it. timed_out: it was not run.
    using Then = std::function<void(const Turn&, const Result<void>&)>;

    void start(const Turn& turn, WorkQueue lane, std::unique_ptr<Work> work, Then then) {
        start(turn, lane, never, std::move(work), std::move(then));
    }
    /// For somebody who waits until then: it is not run after it.
    void start(const Turn& turn, WorkQueue lane, Instant until, std::unique_ptr<Work> work, Then then) {
        base::SlotId slot = running_.take();
        Running& running = running_.at(slot);
        running.work = std::move(work);
        running.then = std::move(then);
        running.lane = lane;
        ++count_[static_cast<std::size_t>(lane)];
        turn.effects.run(lane, WorkId{std::uint64_t{slot.generation} << 32 | slot.index}, *running.work, until);
    }
    /// An id that is not under way is ignored.
    void done(const Turn& turn, const WorkDone& what) {
        const std::uint64_t id = what.id.value;
        base::SlotId slot{static_cast<std::uint32_t>(id), static_cast<std::uint32_t>(id >> 32)};
        Running* running = running_.find(slot);
        if (running == nullptr) return;
        std::unique_ptr<Work> work = std::move(running->work);
        Then then = std::move(running->then);
        --count_[static_cast<std::size_t>(running->lane)];
        running_.give_back(slot);
        if (what.ran) return then(turn, work->finish());
        then(turn, fail(Code::timed_out, "deadline exceeded while queued for a storage thread"));
    }
    bool busy(WorkQueue lane) const { return count_[static_cast<std::size_t>(lane)] != 0; }
    std::size_t under_way() const { return running_.used(); }

private:
    struct Running {
        std::unique_ptr<Work> work;
        Then then;
        WorkQueue lane = WorkQueue::read;
        void clear() {
            work.reset();
            then = nullptr;
        }
    };
    base::Slab<Running> running_;
    std::array<std::size_t, work_queues> count_{};
};

}  // namespace ashlar::port
