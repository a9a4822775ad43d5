#include "host/security/key_watch.h"

#include <chrono>

#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr Duration read_within = milliseconds(20);

}  // namespace

KeyWatch::KeyWatch(Reactor& reactor, Log& log, Handlers handlers, Duration pause)
    : reactor_(reactor), log_(log), handlers_(std::move(handlers)), pause_(pause), timer_(reactor) {}

void KeyWatch::begin() {
    timer_.after(pause_, [this] { read(); });
}

void KeyWatch::read() {
    auto reader = handlers_.reader();
    if (!reader) return begin();
    is_outdated_ = false;
    reading_ = std::async(std::launch::async, std::move(reader));
    timer_.after(read_within, [this] { look(); });
}

void KeyWatch::look() {
    if (reading_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        return timer_.after(read_within, [this] { look(); });
    const auto found = reading_.get();
    if (!is_outdated_) take(found);
    begin();
}

/// Empty: they can be used.
std::string KeyWatch::fault_of(const Result<Keys>& found) const {
    if (!found) return found.error().detail;
    const bool is_new = *found && (*found)->mark() != handlers_.in_use()->mark();
    if (!is_new || (*found)->own().begins <= reactor_.now().wall) return {};
    return kit::text("the new certificate is not valid until ", date_text((*found)->own().begins));
}

void KeyWatch::take(const Result<Keys>& found) {
    const std::string fault = fault_of(found);
    if (fault.empty()) {
        mistake_.clear();
        is_mistake_told_ = false;
        if (*found && (*found)->mark() != handlers_.in_use()->mark()) handlers_.changed(*found);
        return;
    }
    // The first time they may be only half written.
    const bool lasts = fault == mistake_;
    mistake_ = fault;
    if (!lasts) is_mistake_told_ = false;
    if (!lasts || is_mistake_told_) return;
    is_mistake_told_ = true;
    log_.write(LogLevel::warn, kit::text("the certificate files of this node have changed but cannot be used yet, so "
                                         "the node keeps using the old ones: ",
                                         mistake_));
}

}  // namespace ashlar::host
