#include "server/systemd/service_report.h"

#include <algorithm>

namespace ashlar::server {
namespace {

constexpr Duration health_report_interval = seconds(10);

}  // namespace

ServiceReport::ServiceReport(host::Reactor& reactor, ServiceManager& manager, std::function<std::string()> health)
    : manager_(manager), health_(std::move(health)), timer_(reactor) {}

void ServiceReport::ready() {
    if (!manager_.is_present() || is_stopping_) return;
    last_status_ = health_();
    manager_.ready(last_status_);
    if (!is_ticking_) tick();
    is_ticking_ = true;
}

void ServiceReport::stopping() {
    is_stopping_ = true;
    manager_.stopping("stopping: syncing data to disk");
}

void ServiceReport::tick() {
    if (manager_.watchdog().us != 0) manager_.alive();
    // Send three keepalives per watchdog period, so that two may be late.
    const std::int64_t pause = manager_.watchdog().us == 0
                                   ? health_report_interval.us
                                   : std::min(health_report_interval.us, manager_.watchdog().us / 3);
    timer_.after(microseconds(pause), [this] {
        if (std::string now = is_stopping_ ? last_status_ : health_(); now != last_status_) {
            last_status_ = std::move(now);
            manager_.status(last_status_);
        }
        tick();
    });
}

}  // namespace ashlar::server
