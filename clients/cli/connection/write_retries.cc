#include "connection/write_retries.h"

#include <algorithm>

#include "ashlar_constants.h"
#include "output/byte_text.h"

namespace ashlar::cli {

Result<bool> is_serial_table(Session& session, const std::string& table) {
    const auto ring = session.data.ask(Repeat::elsewhere, [](auto& client) {
        thrift::RingResponse out;
        client.ring(out, thrift::RingRequest());
        return out;
    });
    if (!ring) return ring.failure();
    return std::ranges::any_of(ring->tables, [&table](const auto& one) { return one.name == table && one.serial; });
}

WriteRetries::WriteRetries(Session& session, const std::string& table, const std::string& key,
                           thrift::RequestOptions& options, Resend resend)
    : session_(session), table_(table), key_(key), options_(options), resend_(resend) {
    if (!options_.__isset.request_id)
        options_.__set_request_id(new_request_id());
    else if (has_time(options_.request_id))
        options_.__set_repeated(true);  // it was probably printed by an earlier command that got no answer
}

bool WriteRetries::go_on(const Failure& failure) {
    if (!doubt_) {
        if (!failure.unsure) return false;
        doubt_ = failure;
        deadline_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(session_.data_route.timeout_ms);
    }
    if (resend_ == Resend::never || !pause_after(failure)) return false;
    while (!is_safe_) {
        const auto safe = is_safe_to_resend();
        if (safe ? !*safe : !pause_after(safe.failure())) return false;
        is_safe_ = static_cast<bool>(safe);
    }
    options_.__set_repeated(true);
    return true;
}

bool WriteRetries::pause_after(const Failure& failure) {
    const bool passes = failure.exit == Exit::unreachable || is_worth_repeating(failure.error_code);
    return passes && std::chrono::steady_clock::now() < deadline_ && patience_.wait(failure.retry_after_ms.value_or(0));
}

Result<bool> WriteRetries::is_safe_to_resend() {
    const auto serial = is_serial_table(session_, table_);
    if (!serial) return serial;
    is_serial_ = *serial;
    if (is_serial_ || resend_ == Resend::if_serial) return is_serial_;
    thrift::GetRequest request;
    request.__set_table(table_);
    request.__set_key(key_);
    request.options.__set_timeout_ms(options_.timeout_ms);
    request.__isset.options = true;
    const auto read = session_.data.ask(Repeat::elsewhere, [&request](auto& client) {
        thrift::GetResponse out;
        client.get(out, request);
        return out;
    });
    if (!read) return read.failure();
    return !read->latest_wins;
}

Failure WriteRetries::outcome(const Failure& last) const {
    // A serial table answers a retry with a conflict only if no attempt was applied.
    if (!doubt_ || (is_serial_ && last.error_code == thrift::g_ashlar_constants.ERROR_CONFLICT)) return last;
    Failure out = *doubt_;
    if (last.sentence != out.sentence) out.sentence += "; the last retry failed with: " + last.sentence;
    out.request_id = kit::hex(options_.request_id);
    out.sentence += "; to retry it as the same write, add --request-id " + out.request_id;
    if (is_serial_) out.sentence += "; `ashlar settle` with this option tells whether the write was applied";
    return out;
}

}  // namespace ashlar::cli
