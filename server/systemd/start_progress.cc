#include "server/systemd/start_progress.h"

#include "kit/text.h"

namespace ashlar::server {

StartProgress::StartProgress(host::Metrics& meter, ServiceManager& service)
    : log_bytes_(meter.metric("ashlar_replay_bytes", "Size of the commit log that was replayed at the last start.")),
      read_bytes_(meter.status_only("replayed_bytes")),
      service_(service) {}

void StartProgress::enter(std::string stage) {
    {
        const std::lock_guard held(lock_);
        stage_ = std::move(stage);
    }
    service_.starting(sentence());
}

std::string StartProgress::sentence() const {
    constexpr std::int64_t megabyte = 1'000'000;
    const std::int64_t all = log_bytes_.value.load(std::memory_order_relaxed);
    const std::int64_t read = read_bytes_.value.load(std::memory_order_relaxed);
    const std::lock_guard held(lock_);
    if (read >= all) return "starting: " + stage_;
    return kit::text("starting: ", stage_, ": ", read / megabyte, " of ", (all + megabyte - 1) / megabyte,
                     " MB of the commit log replayed");
}

}  // namespace ashlar::server
