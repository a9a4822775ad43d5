#include "repair/session/range_load.h"

#include <utility>

#include "base/work_of.h"

namespace ashlar::repair {
namespace {

constexpr Duration load_slot_pause = milliseconds(20);
/// An engine may put a commit off until its current compaction has ended. After two minutes, the load counts as failed.
constexpr Duration load_commit_pause = milliseconds(10);
constexpr unsigned load_commit_tries_most = 12'000;

}  // namespace

void RangeLoad::add(const port::Turn& turn, std::shared_ptr<FetchedPage> page, Done done) {
    if (task_->stopped) return done(turn, PeerStep::stopped());
    if (slot_ == nullptr) slot_ = tools_.loads.take_slot(tools_.limits);
    if (slot_ == nullptr)
        return tools_.requests.later(turn, load_slot_pause, [self = shared_from_this(), page, done](const auto& later) {
            self->add(later, page, done);
        });
    auto work = base::work_of([self = shared_from_this(), page]() -> Result<void> {
        if (auto opened = page->open(); !opened || page->writes().empty()) return opened;
        Added& added = self->added_;
        if (added.entries == 0) added.tokens.first = page->writes().front().key.token;
        added.tokens.last = page->writes().back().key.token;
        added.entries += page->writes().size();
        added.bytes += page->bytes();
        return self->load_->add(page->writes());
    });
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work), std::move(done));
}

void RangeLoad::commit(const port::Turn& turn, Done done) {
    auto work = base::work_of([self = shared_from_this()] { return self->load_->seal(); });
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work),
                       [self = shared_from_this(), done](const port::Turn& later, const Result<void>& sealed) {
                           sealed ? self->try_commit(later, done, 0) : done(later, sealed);
                       });
}

void RangeLoad::try_commit(const port::Turn& turn, Done done, unsigned tries) {
    if (task_->stopped) return done(turn, PeerStep::stopped());
    std::unique_ptr<Work> work = load_->commit();
    if (work == nullptr) {
        if (tries == load_commit_tries_most)
            return done(turn, fail(Code::timed_out, "the storage engine did not accept a bulk load"));
        // The commit waits for its dirty mark to be synced (tracked_load.h).
        if (tries % 100 == 0) tools_.commits.after_all([](const port::Turn&) {});
        return tools_.requests.later(
            turn, load_commit_pause,
            [self = shared_from_this(), done, tries](const auto& later) { self->try_commit(later, done, tries + 1); });
    }
    task_->committing = added_.tokens;
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work),
                       [self = shared_from_this(), done](const port::Turn& later, const Result<void>& outcome) {
                           self->task_->committing.reset();
                           self->slot_.reset();
                           done(later, outcome);
                       });
}

}  // namespace ashlar::repair
