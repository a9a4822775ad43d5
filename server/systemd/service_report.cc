#include "server/systemd/service_report.h"

#include <algorithm>

namespace ashlar::host {
namespace {

constexpr Duration health_told_every = seconds(10);

}  // namespace

ServiceReport::ServiceReport(Reactor& reactor, ServiceManager& manager, std::function<std::string()> health)
    : manager_(manager), health_(std::move(health)), timer_(reactor) {}

void ServiceReport::ready() {
    if (!manager_.is_present() || is_stopping_) return;
    told_ = health_();
    manager_.ready(told_);
    if (!is_ticking_) tick();
    is_ticking_ = true;
}

void ServiceReport::stopping() {
    is_stopping_ = true;
    manager_.stopping("stopping: syncing data to disk");
}

void ServiceReport::tick() {
    if (manager_.watchdog().us != 0) manager_.alive();
    // Two of three signs of life may come late.
    const std::int64_t pause =
        manager_.watchdog().us == 0 ? health_told_every.us : std::min(health_told_every.us, manager_.watchdog().us / 3);
    timer_.after(microseconds(pause), [this] {
        if (std::string now = is_stopping_ ? told_ : health_(); now != told_) {
            told_ = std::move(now);
            manager_.status(told_);
        }
        tick();
    });
}

}  // namespace ashlar::host
