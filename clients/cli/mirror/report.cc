#include "mirror/report.h"

#include <array>

#include "import/batch.h"
#include "kit/quoted_name.h"
#include "mirror/link.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/output.h"

namespace ashlar::cli::mirror {
namespace {

using Phase = Status::Phase;

/// A report shows a lag of 0 only if the target was fully up to date at most `level_age_most` ago. The longer
/// `new_level_age_most` applies to a status that has only just arrived, because the request that produced it may itself
/// have been slow.
constexpr std::chrono::milliseconds level_age_most(300), new_level_age_most(2000);

/// Returns the time at which the lag should be measured, which is normally now. If the target was fully up to date less
/// than `age_most` ago, returns that time instead, so that the lag comes out as 0.
Time moment_of(const Status& status, std::chrono::milliseconds age_most) {
    const Time now = client::Clock::now();
    const bool is_level = status.is_level && status.synced && status.problem().empty();
    return is_level && now < *status.synced + age_most ? *status.synced : now;
}

std::optional<std::int64_t> lag_ms_at(const Status& status, Time moment) {
    if (!status.synced) return std::nullopt;
    return std::max<std::int64_t>(std::chrono::ceil<std::chrono::milliseconds>(moment - *status.synced).count(), 0);
}

std::string report_json(const Status& status, Time moment) {
    constexpr std::array names{"starting", "waiting", "auditing", "snapshot", "removing", "following", "stopped"};
    const std::int64_t wall_us = import::now_us();
    const Time now = client::Clock::now();
    auto out = json_document();
    out["time"] = utc_time(wall_us - microseconds_between(moment, now));
    out["state"] = names.at(static_cast<std::size_t>(status.phase));
    out["lag_ms"] = nullptr;
    out["recovery_point_us"] = nullptr;
    if (const auto lag = lag_ms_at(status, moment)) out["lag_ms"] = *lag;
    if (status.synced) out["recovery_point_us"] = wall_us - microseconds_between(*status.synced, now);
    if (!status.upstream_lag_us) out["upstream_lag_ms"] = nullptr;
    if (status.upstream_lag_us > 0) out["upstream_lag_ms"] = (*status.upstream_lag_us + 999) / 1000;
    out["written"] = status.written;
    out["removed"] = status.removed;
    out["unchanged"] = status.unchanged;
    out["unreachable_nodes"] = status.unreachable;
    if (status.phase == Phase::snapshot) out["snapshot_milli"] = status.snapshot_milli;
    if (status.phase == Phase::waiting) out["holder"] = status.holder;
    if (!status.problem().empty()) out["problem"] = status.problem();
    return kit::escape_invisible(boost::json::serialize(out));
}

std::string report_text(const Status& status, Time moment) {
    const std::array<std::string, 7> phases{"starting",
                                            "waiting for the lock of " + escape(status.holder),
                                            "checking whether the source has lost data",
                                            "copying a snapshot (" + percent(status.snapshot_milli * 1000) + ")",
                                            "removing keys that the source no longer has",
                                            "following",
                                            "stopped"};
    const auto lag = lag_ms_at(status, moment);
    std::string out = phases.at(static_cast<std::size_t>(status.phase)) + ": lag " +
                      (lag ? lag_text(*lag * 1000) : "unknown") + "; " + grouped(status.written) + " written, " +
                      grouped(status.removed) + " removed, " + grouped(status.unchanged) + " unchanged";
    if (status.is_source_closed)
        out += "; the target has every write of the source, which was demoted and has no mirror";
    else if (!status.upstream_lag_us)
        out += "; the source is a mirror target whose own lag is unknown";
    else if (status.upstream_lag_us > 0)
        out += "; the source is itself " + lag_text(*status.upstream_lag_us) + " behind";
    if (status.unreachable > 0)
        out += "; " + counted(static_cast<std::size_t>(status.unreachable), "source node") + " unreachable";
    return status.problem().empty() ? out : out + "; retrying " + escape(status.problem());
}

}  // namespace

Report::Report(bool json, std::int64_t every_ms, std::int64_t wait_ms)
    : json_(json),
      interval_(every_ms),
      patience_(wait_ms + 100),
      due_(client::Clock::now() + interval_),
      thread_([this] { run(); }) {}

Report::~Report() {
    {
        const std::scoped_lock lock(mutex_);
        is_ending_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void Report::update(const Status& status) {
    const std::scoped_lock lock(mutex_);
    if (status.phase != status_.phase || status.problem().empty() != status_.problem().empty()) has_changed_ = true;
    status_ = status;
    if (status.is_level && client::Clock::now() >= due_) level_ = status;
    if (has_changed_ || level_) wake_.notify_one();
}

void Report::run() {
    Output out;
    // A problem that comes and goes with every request must not flood the log.
    const auto gap = std::min(interval_, std::chrono::milliseconds(1000)) / 2;
    Time last = client::Clock::now() - gap;
    for (bool is_last = false; !is_last; last = client::Clock::now()) {
        std::unique_lock lock(mutex_);
        wake_.wait_until(lock, last + gap, [this] { return is_ending_; });
        wake_.wait_until(lock, due_ + patience_, [this] { return has_changed_ || level_ || is_ending_; });
        is_last = is_ending_;
        const bool is_new_level = level_ && !has_changed_ && !is_last;
        const Status status = is_new_level ? *level_ : status_;
        if (const Time now = client::Clock::now(); now >= due_) due_ = std::max(due_ + interval_, now);
        has_changed_ = false;
        level_.reset();
        lock.unlock();
        if (status.phase == Phase::starting && status.problem().empty()) continue;
        const Time moment = moment_of(status, is_new_level || is_last ? new_level_age_most : level_age_most);
        out.line(json_ ? report_json(status, moment) : report_text(status, moment));
        out.flush();
    }
}

}  // namespace ashlar::cli::mirror
