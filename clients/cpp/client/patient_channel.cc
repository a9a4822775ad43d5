#include "client/patient_channel.h"

#include <limits>
#include <thread>

#include "client/retries.h"

namespace ashlar::client {

PatientChannel::PatientChannel(Channel channel, Hooks hooks)
    : channel_(std::move(channel)), hooks_(std::move(hooks)), silence_ms_(channel_.timeout.silence_ms) {
    channel_.close();
}

bool PatientChannel::run(const Channel::Attempt& attempt, std::int32_t wait_ms, const Channel::GoOn& gives_up) {
    if (hooks_.is_cancelled()) return false;
    channel_.timeout.silence_ms = silence_ms_ + wait_ms;
    channel_.timeout.is_cancelled = &hooks_.is_cancelled;
    Backoff backoff{.attempts = std::numeric_limits<int>::max(), .is_cancelled = hooks_.is_cancelled};
    const auto go_on = [&](const Fault& fault) {
        const bool may_pass = fault.is_transient() || is_disk_error(fault.refusal.error_code);
        if (!may_pass || hooks_.is_cancelled() || (gives_up && gives_up(fault))) return false;
        if (hooks_.report) hooks_.report(&fault);
        if (!fault.is_unanswered()) channel_.move_on();
        return backoff.wait(fault.refusal.retry_after_ms);
    };
    try {
        channel_.ask(Repeat::elsewhere, attempt, go_on);
    } catch (const Fault&) {
        if (hooks_.is_cancelled()) return false;
        throw;
    }
    if (hooks_.report && !problem_) hooks_.report(nullptr);
    return true;
}

void PatientChannel::set_problem(std::optional<Fault> problem) {
    if (!problem && !problem_) return;
    problem_ = std::move(problem);
    if (hooks_.report) hooks_.report(problem_ ? &*problem_ : nullptr);
}

void PatientChannel::pause(std::int64_t ms) const {
    using std::chrono::milliseconds;
    const auto end = Clock::now() + milliseconds(ms);
    while (Clock::now() < end && !hooks_.is_cancelled())
        std::this_thread::sleep_until(std::min(end, Clock::now() + milliseconds(100)));
}

}  // namespace ashlar::client
