#include "repair/leftovers.h"

#include <algorithm>
#include <memory>

#include "base/work_of.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

/// After a change of the ring: until then hints for the former owners may still arrive.
constexpr Duration settle_pause = seconds(2);
constexpr Duration hints_pause = seconds(1);

/// Whether there is any entry in a range.
bool has_entry(const Snapshot& snapshot, TableId table, const TokenRange& tokens) {
    ScanRange range;
    range.tokens = tokens;
    range.table = table;
    auto cursor = snapshot.scan(range);
    if (!cursor) return false;
    // A damaged block that is not readable holds something.
    auto next = (*cursor)->next();
    return !next || *next;
}

}  // namespace

std::vector<Leftovers::Run> Leftovers::foreign() const {
    std::vector<Run> out;
    const Ring& ring = *catalogue_.ring();
    if (ring.members.size() < 2) return out;
    const tables::OwnedTokens owned = catalogue_.owned();
    for (const port::Table& table : catalogue_.tables())
        if (engine_.may_hold(table.id))
            for (const TokenRange& tokens : base::without({TokenRange{}}, *owned.at(table.id)))
                out.emplace_back(table.id, tokens);
    return out;
}

void Leftovers::pump(const port::Turn& turn) {
    if (working_) return;
    if (epoch_ != ring_epoch()) {
        epoch_ = ring_epoch();
        foreign_ = foreign();
        look_at_ = turn.now.steady + settle_pause;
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
        *found = has_entry(*snapshot, run.first, run.second);
        return {};
    });
    works_.start(turn, port::WorkQueue::read, std::move(work),
                 [this, run, found](const port::Turn& later, const Result<void>& outcome) {
                     working_ = false;
                     look_at_ = later.now.steady;
                     // Another ring may have given it back, and a hint may have come.
                     if (outcome && *found && epoch_ == ring_epoch() && !holds_hints()) drop(run);
                     if (foreign_.empty()) tell_dropped();
                 });
}

void Leftovers::drop(const Run& run) {
    Retirement all;
    all.table = run.first;
    all.tokens = run.second;
    all.whole = true;
    if (auto retired = engine_.retire(all); !retired)
        return log_.write(LogLevel::warn,
                          "cannot yet clean up data that has moved to other nodes: " + retired.error().detail);
    forest_.mark_range(run.first, run.second);
    ++dropped_;
}

/// There may be thousands.
void Leftovers::tell_dropped() {
    if (dropped_ == 0) return;
    log_.write(LogLevel::info, kit::text("cleaned up ", dropped_, " token ranges that have moved to other nodes"));
    dropped_ = 0;
}

}  // namespace ashlar::repair
