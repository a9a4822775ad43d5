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
    timer_.after(read_within, [this] { poll_result(); });
}

void KeyWatch::poll_result() {
    if (reading_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        return timer_.after(read_within, [this] { poll_result(); });
    const auto found = reading_.get();
    if (!is_outdated_) apply_result(found);
    begin();
}

/// Returns the reason why the credentials cannot be used, or an empty string if they can.
std::string KeyWatch::fault_of(const Result<Keys>& found) const {
    if (!found) return found.error().detail;
    const bool is_new = *found && (*found)->mark() != handlers_.in_use()->mark();
    if (!is_new || (*found)->own().begins <= reactor_.now().wall) return {};
    return kit::text("the new certificate is not valid until ", date_text((*found)->own().begins));
}

void KeyWatch::apply_result(const Result<Keys>& found) {
    const std::string fault = fault_of(found);
    if (fault.empty()) {
        last_problem_.clear();
        is_problem_logged_ = false;
        if (*found && (*found)->mark() != handlers_.in_use()->mark()) handlers_.changed(*found);
        return;
    }
    // Warn only if two polls in a row find the same problem, because the files may have been half written at the first.
    const bool lasts = fault == last_problem_;
    last_problem_ = fault;
    if (!lasts) is_problem_logged_ = false;
    if (!lasts || is_problem_logged_) return;
    is_problem_logged_ = true;
    log_.write(LogLevel::warn, kit::text("the certificate files of this node have changed but cannot be used yet, so "
                                         "the node keeps using the old ones: ",
                                         last_problem_));
}

}  // namespace ashlar::host
