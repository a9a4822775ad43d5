#include "repair/leftovers.h"

#include <algorithm>
#include <memory>

#include "base/work_of.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

/// The cleanup waits this long after a ring change, because hints for the former replicas may still arrive.
constexpr Duration ring_change_pause = seconds(2);
constexpr Duration hints_pause = seconds(1);

}  // namespace

std::vector<Leftovers::Run> Leftovers::foreign(const ledger::State& state) const {
    if (catalogue_.ring()->members.size() < 2 || !(state.is_member() || state.has_handed_over)) return {};
    return foreign_ranges(catalogue_.owned(), engine_);
}

void Leftovers::pump(const port::Turn& turn, const ledger::State& state) {
    if (working_) return;
    if (epoch_ != ring_epoch()) {
        epoch_ = ring_epoch();
        foreign_ = foreign(state);
        look_at_ = turn.now.steady + ring_change_pause;
    }
    if (foreign_.empty() || turn.now.steady < look_at_) return;
    if (holds_hints()) {
        look_at_ = turn.now.steady + hints_pause;
        return;
    }
    const Run run = foreign_.back();
    foreign_.pop_back();
    working_ = true;
    const auto found = std::make_shared<bool>(false);
    auto work = base::work_of([found, run, snapshot = engine_.snapshot()]() -> Result<void> {
        *found = holds_entry(*snapshot, run);
        return {};
    });
    works_.start(turn, port::WorkQueue::background_read, std::move(work),
                 [this, run, found](const port::Turn& later, const Result<void>& outcome) {
                     working_ = false;
                     look_at_ = later.now.steady;
                     // During the scan, a new ring may have made this node a replica of the range again, or a hint that
                     // refers to the range may have been stored.
                     if (outcome && *found && epoch_ == ring_epoch() && !holds_hints()) drop(run);
                     if (foreign_.empty()) log_dropped();
                 });
}

void Leftovers::drop(const Run& run) {
    if (auto retired = drop_range(engine_, forest_, catalogue_, missed_, run); !retired)
        return log_.write(LogLevel::warn,
                          "cannot yet clean up data that has moved to other nodes: " + retired.error().detail);
    ++dropped_;
}

/// Logs one line for all dropped ranges, because one cleanup may drop thousands.
void Leftovers::log_dropped() {
    if (dropped_ == 0) return;
    log_.write(LogLevel::info, kit::text("cleaned up ", dropped_, " token ranges that have moved to other nodes"));
    dropped_ = 0;
}

}  // namespace ashlar::repair
