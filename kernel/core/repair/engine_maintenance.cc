#include "repair/engine_maintenance.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "repair/tombstones/purge_rule.h"
#include "tables/hint_record.h"

namespace ashlar::repair {
namespace {

/// A full memtable is noticed at most this late, which lets it grow by 1 MB at 100 MB/s.
constexpr Duration again_pause = milliseconds(10);
constexpr Duration idle_pause = seconds(1);
constexpr Duration failure_pause = seconds(1);
constexpr Duration hints_purge_pause = seconds(3600);
constexpr Duration backlog_pause = milliseconds(50);
/// Maintenance is not throttled once the engine reports a backlog of this many percent.
constexpr std::uint32_t urgent_percent = 50;
/// Rewriting this many bytes disturbs clients about as much as sending one byte to another node does.
constexpr std::uint64_t rewritten_bytes_per_cost = 4;

/// One slice of a scrub. Flushes run in between, since writes must not wait until a whole disk is read.
class ScrubSlice final : public Work {
public:
    explicit ScrubSlice(std::shared_ptr<ScrubWork> scrub) : scrub_(std::move(scrub)) {}
    void run() noexcept override { scrub_->run(); }
    Result<void> finish() noexcept override { return scrub_->finish(); }

private:
    std::shared_ptr<ScrubWork> scrub_;
};

}  // namespace

void EngineMaintenance::pump(const port::Turn& turn) {
    if (stopped_) return;
    if (purge_at_ <= turn.now.steady) {
        // Checking ten times per tombstone grace period purges tombstones soon after they are due, at little cost.
        purge_at_ = turn.now.steady + Duration{std::max<std::int64_t>(limits_.tombstone_grace.us / 10, 100'000)};
        purge_tombstones(turn);
        purge_delivered_hints(turn);
    }
    if (!working_ && ask_at_ <= turn.now.steady) ask(turn);
}

/// Returns a cautious current time for purging tombstones, which ignores any forward jump of the clock within the last
/// grace period, because a purge cannot be undone. Returns nothing until the node has run for that long.
std::optional<WallTime> EngineMaintenance::confirmed_time(const Now& now) {
    readings_.push_back(now);
    const auto is_old = [&](const Now& reading) { return reading.steady + limits_.tombstone_grace <= now.steady; };
    while (readings_.size() > 1 && is_old(readings_[1])) readings_.pop_front();
    if (!is_old(readings_.front())) return std::nullopt;
    WallTime out = now.wall;
    for (const Now& reading : readings_) out = std::min(out, reading.wall + (now.steady - reading.steady));
    return out;
}

void EngineMaintenance::purge_tombstones(const port::Turn& turn) {
    const auto now = confirmed_time(turn.now);
    if (!now) return;
    for (const port::Table& table : catalogue_.tables()) {
        const tables::LoadedResolver* resolver = catalogue_.resolver(table.resolver);
        if (resolver == nullptr || !resolver->allows_purging()) continue;
        const auto before = forget_before(*catalogue_.ring(), catalogue_.self(), *now, limits_.tombstone_grace);
        if (!before) continue;
        if (engine_.may_hold(table.id)) catalogue_.want_purge(table.id, *before);
        Retirement retirement;
        retirement.table = table.id;
        retirement.forget_before = catalogue_.purge_limit(table.id, *before);
        if (retirement.forget_before.us == 0) continue;
        if (auto retired = engine_.retire(retirement); !retired)
            log_.write(LogLevel::warn, "tombstones cannot be purged yet: " + retired.error().detail);
    }
}

/// The records of delivered hints and obsolete dirty marks can be purged at any time, but an engine purges nothing
/// without a permit.
void EngineMaintenance::purge_delivered_hints(const port::Turn& turn) {
    if (turn.now.steady < hints_purge_at_ || !engine_.may_hold(tables::hint_table)) return;
    hints_purge_at_ = turn.now.steady + hints_purge_pause;
    (void)engine_.retire({TokenRange{}, tables::hint_table, false, WallTime{1}});
}

void EngineMaintenance::look_at_backlog(Instant now) {
    if (now < backlog_at_) return;
    backlog_at_ = now + backlog_pause;
    EngineHealth health;
    engine_.health(health);
    backlog_percent_ = std::min(health.maintenance_backlog_percent.value_or(100), 100u);
}

std::uint32_t EngineMaintenance::pressure_milli() const {
    const std::uint32_t pressure = std::min(pace_.pressure_milli(), base::BackgroundPace::pressure_most);
    if (pressure == 0 || backlog_percent_ >= urgent_percent) return 0;
    return std::max(pressure * (urgent_percent - backlog_percent_) / urgent_percent, 1u);
}

void EngineMaintenance::ask(const port::Turn& turn) {
    // After an idle period the backlog is assumed to be zero, which saves reading the engine's statistics.
    if (was_idle_) backlog_percent_ = 0;
    if (!was_idle_ && pace_.pressure_milli() != 0) look_at_backlog(turn.now.steady);
    const std::uint64_t budget = pressure_milli() == 0
                                     ? limits_.maintain_slice_bytes
                                     : std::min(limits_.maintain_slice_bytes, base::BackgroundPace::step_bytes);
    std::unique_ptr<Work> slice = engine_.maintain(budget, clocks_.confirmed(turn.now));
    const bool is_first = std::exchange(was_idle_, slice == nullptr);
    if (slice == nullptr) {
        backlog_at_ = Instant{0};
        ask_at_ = turn.now.steady + again_pause;
        wake_at_ = turn.now.steady + idle_pause;
        return;
    }
    working_ = true;
    works_.start(
        turn, port::WorkQueue::maintain, std::move(slice),
        [this, cost = is_first ? 0 : budget / rewritten_bytes_per_cost](const port::Turn& later,
                                                                        const Result<void>& outcome) {
            working_ = false;
            pace_.worked(cost);
            ask_at_ = wake_at_ = later.now.steady + throttle_.pause_after(later.now.steady, cost, pressure_milli());
            if (outcome) return;
            ask_at_ = wake_at_ = later.now.steady + failure_pause;
            log_.write(LogLevel::warn, "storage maintenance failed and will be retried: " + outcome.error().detail);
        });
}

Result<std::shared_ptr<const ScrubWork>> EngineMaintenance::scrub(const port::Turn& turn, ScrubThen then) {
    std::shared_ptr<ScrubWork> scrub = engine_.scrub();
    if (scrub == nullptr) return fail(Code::unsupported, "this storage engine has nothing to scrub");
    scrub->budget_bytes = limits_.maintain_slice_bytes;
    go_on(turn, scrub, std::move(then));
    return std::shared_ptr<const ScrubWork>(std::move(scrub));
}

void EngineMaintenance::go_on(const port::Turn& turn, std::shared_ptr<ScrubWork> scrub, ScrubThen then) {
    works_.start(turn, port::WorkQueue::maintain, std::make_unique<ScrubSlice>(scrub),
                 [this, scrub, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
                     const bool wanted = then(later, outcome, *scrub);
                     if (wanted && outcome && scrub->left && !stopped_) go_on(later, scrub, then);
                 });
}

}  // namespace ashlar::repair
