#include "client/retries.h"

#include <unistd.h>

#include <system_error>
#include <thread>

namespace ashlar::client {
namespace {

constexpr std::int64_t pause_max_ms = 2000;
/// From this API version on, a node never lets a marked retry replace a newer write, with the exception below.
constexpr std::int32_t safe_retries_since = 12;
/// Before this API version, a retried remove with a context could delete a newer write under last-write-wins.
constexpr std::int32_t safe_removes_since = 13;

/// Returns a number from the kernel. A seeded generator would repeat itself, and its request IDs, in a forked child.
std::uint64_t random_number() {
    std::uint64_t out = 0;
    if (::getentropy(&out, sizeof out) != 0) throw std::system_error(errno, std::generic_category(), "getentropy");
    return out;
}

}  // namespace

std::string new_request_id() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
    std::string out;
    for (int shift = 40; shift >= 0; shift -= 8) out += static_cast<char>(ms >> shift);
    out += "ms";
    for (std::uint64_t bits = random_number(); out.size() < 16; bits >>= 8) out += static_cast<char>(bits);
    return out;
}

bool Backoff::wait(std::int64_t not_before_ms) {
    using std::chrono::milliseconds;
    // Count this attempt against the limit, unless the node has asked for a long delay. That happens under a low rate
    // limit, and then only the deadline ends the retries.
    if (not_before_ms <= pause_max_ms && --attempts <= 0) return false;
    const auto now = Clock::now();
    const auto jittered = milliseconds(pause_ms * static_cast<std::int64_t>(50 + random_number() % 101) / 100);
    // Near the deadline, the pause shrinks so that there is time for another attempt.
    const auto end = now + std::max<Clock::duration>(milliseconds(not_before_ms),
                                                     std::min<Clock::duration>(jittered, (deadline - now) / 2));
    if (end + milliseconds(20) > deadline) return false;
    pause_ms = std::min(pause_ms * 2, pause_max_ms);
    while (!is_cancelled || !is_cancelled()) {
        if (Clock::now() >= end) return true;
        std::this_thread::sleep_until(std::min(end, Clock::now() + milliseconds(100)));
    }
    return false;
}

bool Retries::may_resend() const {
    if (resend == Resend::never || resend == Resend::always) return resend == Resend::always;
    return nodes_check_retry() || kind == TableKind::serial ||
           (resend != Resend::if_serial && kind == TableKind::keeps_siblings);
}

bool Retries::nodes_check_retry() const {
    return !met->has_node_before(resend == Resend::as_remove ? safe_removes_since : safe_retries_since);
}

void Retries::check_attempt() const {
    if (doubt && !may_resend())
        throw Fault(Fault::Kind::failed, "a node of an older release cannot retry this write safely");
}

bool Retries::go_on(const Fault& fault, Backoff& backoff) {
    if (!doubt && resend != Resend::always && fault.may_have_landed()) doubt = fault;
    if (!fault.is_transient() || (doubt && resend == Resend::never)) return false;
    do {
        if (!backoff.wait(fault.refusal.retry_after_ms)) return false;
        if (doubt && !kind) kind = look_up();
    } while (doubt && !kind);
    if (doubt) options.__set_repeated(true);
    // A serial table rejects an old request ID if the key is being written frequently. No attempt has been applied, so
    // it is safe to switch to a new ID.
    if (!doubt && kind == TableKind::serial && options.__isset.request_id) options.request_id = new_request_id();
    return !doubt || may_resend();
}

}  // namespace ashlar::client
