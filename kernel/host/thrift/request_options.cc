#include "host/thrift/request_options.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "kit/text.h"
#include "port/trace_context.h"

namespace ashlar::host {
namespace {

constexpr std::int32_t level_last = static_cast<std::int32_t>(Level::any);
constexpr std::int64_t ttl_max_s = 3'200'000'000;  // 100 years, far from overflowing in microseconds.

Error bad(std::string_view field, std::int64_t given, std::string_view allowed) {
    return fail(Code::invalid_request, kit::text(field, " is ", given, "; ", allowed));
}

/// A malformed traceparent is ignored, because tracing must not make a request fail.
[[gnu::noinline]] void apply_traceparent(View text, port::Request& node_request) {
    const auto parent = port::parse_traceparent(text);
    if (!parent) return;
    node_request.trace = parent->trace;
    node_request.is_sampled = parent->is_sampled;
}

}  // namespace

Result<Consistency> consistency_of(std::int32_t level, std::int32_t replicas) {
    if (level < 0 || level > level_last)
        return bad("consistency.level", level, "the LEVEL_* constants range from 0 to 10");
    Consistency out{static_cast<Level>(level), 0};
    // A number of replicas without a consistency level implies LEVEL_COUNT.
    if (out.level == Level::table_default && replicas != 0) out.level = Level::count;
    if (out.level != Level::count) {
        if (replicas == 0) return out;
        return bad("consistency.replicas", replicas,
                   "it may be set only with LEVEL_COUNT, but the request specifies another level");
    }
    if (replicas < 1) return bad("consistency.replicas", replicas, "with LEVEL_COUNT it must be 1 or more");
    out.count = static_cast<std::uint32_t>(replicas);
    return out;
}

Result<void> apply_options(const RequestOptions& options, const DeadlineRules& rules, Instant now,
                           port::Request& node_request) {
    auto consistency = consistency_of(options.level.value_or(0), options.replicas.value_or(0));
    if (!consistency) return consistency.error();
    node_request.consistency = *consistency;
    node_request.strict = options.owners_only;
    if (!options.owners_only && options.strict) node_request.strict = true;
    std::int32_t sync = options.sync.value_or(0);
    if (sync < 0 || sync > 3) return bad("options.sync", sync, "the SYNC_* constants range from 0 to 3");
    node_request.sync = static_cast<Sync>(sync);
    node_request.repeated = options.repeated;
    node_request.mirroring = options.mirroring;
    node_request.is_merged_value = options.merged_value;
    if (options.copied_until_us != 0) {
        if (options.copied_until_us < 0 || options.copied_until_us > 2 * ttl_max_s * 1'000'000)
            return bad("options.copied_until_us", options.copied_until_us,
                       "it must be a time in microseconds since 1970");
        node_request.copied_until.us = options.copied_until_us;
    }
    if (!options.traceparent.empty()) apply_traceparent(options.traceparent, node_request);
    if (options.request_id) {
        if (options.request_id->size() != node_request.request.bytes.size())
            return bad("size of options.request_id", static_cast<std::int64_t>(options.request_id->size()),
                       "it must be 16 bytes");
        std::memcpy(node_request.request.bytes.data(), options.request_id->data(), node_request.request.bytes.size());
    }
    const std::int32_t timeout_ms = options.timeout_ms.value_or(0);
    Duration time = timeout_ms != 0 ? milliseconds(timeout_ms) : rules.usual;
    if (time.us < 0) return bad("options.timeout_ms", timeout_ms, "it must not be negative");
    node_request.deadline = now + std::min(time, rules.longest);
    if (options.touch_ms != 0) {
        if (options.touch_ms < 0 || options.touch_ms > ttl_max_s * 1000)
            return bad("touch_ms", options.touch_ms, "it must be 0 (none) to 3200000000000");
        node_request.item.touch = milliseconds(options.touch_ms);
    } else if (options.touch_s != 0) {
        if (options.touch_s < 0 || options.touch_s > ttl_max_s)
            return bad("touch_s", options.touch_s, "it must be 0 (none) to 3200000000");
        node_request.item.touch = seconds(options.touch_s);
    }
    if (options.ttl_ms && (*options.ttl_ms != 0 || !options.ttl_s))
        return apply_ttl_ms(*options.ttl_ms, node_request.item);
    if (options.ttl_s) return apply_ttl(*options.ttl_s, node_request.item);
    return {};
}

Result<void> apply_ttl_ms(std::int64_t ttl_ms, port::Item& item) {
    if (ttl_ms < 0 || ttl_ms > ttl_max_s * 1000)
        return bad("ttl_ms", ttl_ms, "it must be 0 (never expires) to 3200000000000");
    item.has_ttl = true;
    item.ttl = milliseconds(ttl_ms);
    return {};
}

Result<void> apply_ttl(std::int64_t ttl_s, port::Item& item) {
    if (ttl_s < 0 || ttl_s > ttl_max_s) return bad("ttl_s", ttl_s, "it must be 0 (never expires) to 3200000000");
    item.has_ttl = true;
    item.ttl = seconds(ttl_s);
    return {};
}

/// Writes eight hexadecimal digits. Every get does this, so the digits are computed together, one in each byte.
static char* write_hex8(std::uint32_t value, char* out) {
    constexpr std::uint64_t each = 0x0101010101010101;
    std::uint64_t digits = value;
    digits = (digits | digits << 16) & 0x0000ffff0000ffff;
    digits = (digits | digits << 8) & 0x00ff00ff00ff00ff;
    digits = (digits | digits << 4) & 0x0f * each;
    const std::uint64_t letters = (digits + 6 * each) >> 4 & each;
    const std::uint64_t text = __builtin_bswap64(digits + '0' * each + ('a' - '0' - 10) * letters);
    std::memcpy(out, &text, sizeof text);
    return out + sizeof text;
}

std::size_t write_dot(const Dot& dot, char* out) {
    char* at = out;
    for (const int shift : {32, 0}) at = write_hex8(static_cast<std::uint32_t>(dot.actor.node.value >> shift), at);
    *at++ = ':';
    at = std::to_chars(at, out + dot_text_max, dot.actor.incarnation).ptr;
    *at++ = ':';
    at = std::to_chars(at, out + dot_text_max, dot.counter).ptr;
    return static_cast<std::size_t>(at - out);
}

}  // namespace ashlar::host
