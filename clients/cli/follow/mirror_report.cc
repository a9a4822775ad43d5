#include "follow/mirror_report.h"

#include <array>

#include "import/batch.h"
#include "kit/quoted_name.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/output.h"

namespace ashlar::cli::follow {
namespace {

using Phase = MirrorStatus::Phase;

std::optional<std::int64_t> lag_ms(const MirrorStatus& status) {
    const auto now = client::Clock::now();
    if (!status.synced) return std::nullopt;
    if (status.problem.empty() && now < status.caught_up_until) return 0;
    return std::max<std::int64_t>(std::chrono::ceil<std::chrono::milliseconds>(now - *status.synced).count(), 0);
}

std::string report_json(const MirrorStatus& status) {
    constexpr std::array names{"starting", "waiting", "snapshot", "removing", "following"};
    auto out = json_document();
    out["time"] = utc_time(import::now_us());
    out["state"] = names.at(static_cast<std::size_t>(status.phase));
    out["lag_ms"] = nullptr;
    if (const auto lag = lag_ms(status)) out["lag_ms"] = *lag;
    out["written"] = status.written;
    out["removed"] = status.removed;
    out["unchanged"] = status.unchanged;
    out["unreachable_nodes"] = status.unreachable;
    if (status.phase == Phase::snapshot) out["snapshot_milli"] = status.snapshot_milli;
    if (status.phase == Phase::waiting) out["holder"] = status.holder;
    if (!status.problem.empty()) out["problem"] = status.problem;
    return kit::escape_invisible(boost::json::serialize(out));
}

std::string report_text(const MirrorStatus& status) {
    const std::array<std::string, 5> phases{"starting", "waiting for the lock of " + escape(status.holder),
                                            "copying a snapshot (" + percent(status.snapshot_milli * 1000) + ")",
                                            "removing keys that the source no longer has", "following"};
    const auto lag = lag_ms(status);
    std::string out = phases.at(static_cast<std::size_t>(status.phase)) + ": lag " +
                      (lag ? kit::text(*lag / 1000, ".", *lag / 100 % 10, " s") : "unknown") + "; " +
                      grouped(status.written) + " written, " + grouped(status.removed) + " removed, " +
                      grouped(status.unchanged) + " unchanged";
    if (status.unreachable > 0)
        out += "; " + counted(static_cast<std::size_t>(status.unreachable), "source node") + " unreachable";
    return status.problem.empty() ? out : out + "; retrying " + escape(status.problem);
}

}  // namespace

MirrorReport::MirrorReport(bool json, std::int64_t every_ms)
    : thread_([this, json, every_ms] { run(json, std::chrono::milliseconds(every_ms)); }) {}

MirrorReport::~MirrorReport() {
    {
        const std::scoped_lock lock(mutex_);
        is_ending_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void MirrorReport::update(const std::function<void(MirrorStatus&)>& change) {
    const std::scoped_lock lock(mutex_);
    const auto before = std::pair(status_.phase, status_.problem.empty());
    change(status_);
    if (before == std::pair(status_.phase, status_.problem.empty())) return;
    is_due_ = true;
    wake_.notify_one();
}

MirrorStatus MirrorReport::status() {
    const std::scoped_lock lock(mutex_);
    return status_;
}

void MirrorReport::run(bool json, std::chrono::milliseconds interval) {
    Output out;
    auto last = client::Clock::now() - std::chrono::seconds(1);
    for (bool is_last = false; !is_last; last = client::Clock::now()) {
        std::unique_lock lock(mutex_);
        // A problem that comes and goes with every request must not flood the log.
        const auto gap = std::min(interval, std::chrono::milliseconds(1000));
        wake_.wait_until(lock, last + gap, [this] { return is_ending_; });
        wake_.wait_until(lock, last + interval, [this] { return is_due_ || is_ending_; });
        is_due_ = false;
        is_last = is_ending_;
        const MirrorStatus status = status_;
        lock.unlock();
        if (status.phase == Phase::starting && status.problem.empty()) continue;
        out.line(json ? report_json(status) : report_text(status));
        out.flush();
    }
}

}  // namespace ashlar::cli::follow
