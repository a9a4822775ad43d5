#include "import/batch.h"

#include <chrono>

#include "client/retries.h"
#include "kit/copy_id.h"

namespace ashlar::cli::import {

std::int64_t now_us() {
    using namespace std::chrono;
    return duration_cast<std::chrono::microseconds>(system_clock::now().time_since_epoch()).count();
}

std::string new_copy_id() {
    return kit::copy_id(WallTime{now_us()}, client::new_request_id());
}

void set_copy_id(thrift::RequestOptions& options, const std::string& id) {
    std::int64_t ms = 0;
    for (const char byte : id.substr(0, kit::copy_mark_offset)) ms = ms << 8 | static_cast<unsigned char>(byte);
    options.__set_request_id(id);
    options.__set_copied_until_us(ms * 1000);
}

bool needs_new_id(const client::Fault& fault) {
    const std::string& reason = fault.refusal.reason;
    return reason == client::api.REASON_OUTCOME_UNKNOWN || reason == client::api.REASON_REQUEST_ID_TOO_OLD ||
           reason == client::api.REASON_REQUEST_ID_AHEAD;
}

/// A value that expires within this time is sent with a relative TTL and without its absolute expiry time. A node whose
/// clock is ahead could otherwise consider the value expired, and reject it together with its siblings.
constexpr std::int64_t nearly_expired_us = 5'000'000;

std::int64_t seconds_left(std::int64_t expires_us, std::int64_t now) {
    if (expires_us <= now) return 1;
    return (expires_us - now + 999'999) / 1'000'000;
}

Expiry Habits::expiry_of(const Value& value) const {
    if (value.expires_us) {
        const std::int64_t now = now_us();
        const bool nearly = *value.expires_us - now < nearly_expired_us;
        return {seconds_left(*value.expires_us, now), nearly ? std::nullopt : value.expires_us};
    }
    if (ttl_s) return {ttl_s, {}};
    if (value.never_expires) return {0, {}};
    return {};
}

}  // namespace ashlar::cli::import
