#include "arguments/argument_values.h"

#include <algorithm>
#include <cctype>

#include "arguments/duration.h"
#include "ashlar_constants.h"
#include "host/api/uuid.h"
#include "kit/setting_text.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

constexpr const auto& level_names = kit::Form<Consistency>::names;

}  // namespace

std::string level_in_lower_case(std::string_view typed) {
    std::string out(typed);
    for (char& sign : out) sign = sign == '-' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(sign)));
    return out;
}

std::optional<std::int32_t> level_of(std::string_view typed) {
    const std::string name = level_in_lower_case(typed);
    if (name.empty()) return std::nullopt;
    for (std::size_t i = 0; i < level_names.size(); ++i) {
        if (level_names[i] == name) return static_cast<std::int32_t>(i);
    }
    return std::nullopt;
}

std::string level_name(std::int32_t level, std::int32_t replicas) {
    if (level == thrift::g_ashlar_constants.LEVEL_COUNT) return std::to_string(replicas);
    if (level < 0 || static_cast<std::size_t>(level) >= level_names.size()) return "level " + std::to_string(level);
    return std::string(level_names[static_cast<std::size_t>(level)]);
}

std::optional<Failure> finish_common(const TypedCommon& typed, Common& out) {
    auto clients = parse_endpoints(typed.endpoints, 7311);
    if (!clients) return misused(clients.error().detail);
    auto admin = parse_endpoints(typed.admin, 7312);
    if (!admin) return misused(admin.error().detail);
    std::int64_t timeout_ms = usual_time_ms;
    if (!typed.timeout.empty()) {
        timeout_ms = parse_milliseconds(typed.timeout).value_or(0);
        if (timeout_ms < 1 || timeout_ms > 86'400'000) {
            return misused("--timeout " + typed.timeout +
                           " is not a duration between 1ms and 1d, such as 500ms, 2s or 1m30s");
        }
    }
    out.clients = {*clients, "--endpoints or ASHLAR_ENDPOINTS", timeout_ms};
    out.admin = {*admin, "--admin or ASHLAR_ADMIN", timeout_ms};
    if (!typed.keys.empty() || !typed.bundle.empty()) {
        auto read = typed.keys.empty() ? TlsKeys::from_bundle(typed.bundle) : TlsKeys::read(typed.keys, tls_option);
        for (Route* route : {&out.clients, &out.admin}) {
            if (read)
                route->keys = *read;
            else
                route->keyless = misused(read.error().detail);
        }
    }
    out.json = typed.json;
    out.hex = typed.hex;
    return std::nullopt;
}

std::optional<Failure> finish_consistency(const TypedOptions& typed, thrift::RequestOptions& out) {
    if (!typed.level.empty() && typed.replicas) return misused("--level and --replicas cannot be used together");
    if (typed.replicas && *typed.replicas < 1) return misused("--replicas must be at least 1");
    thrift::Consistency wanted;
    if (!typed.level.empty()) {
        Consistency level;
        if (!kit::Form<Consistency>::read(level_in_lower_case(typed.level), 0, level))
            return misused("--level " + typed.level + " " + kit::Form<Consistency>::wrong(0));
        wanted.level = static_cast<std::int32_t>(level.level);
        if (level.level == Level::count) wanted.__set_replicas(static_cast<std::int32_t>(level.count));
    } else if (typed.replicas) {
        wanted.level = thrift::g_ashlar_constants.LEVEL_COUNT;
        wanted.__set_replicas(*typed.replicas);
    }
    if (typed.owners_only) wanted.__set_owners_only(*typed.owners_only);
    if (!typed.level.empty() || typed.replicas || typed.owners_only) out.__set_consistency(wanted);
    if (!typed.request_id.empty()) {
        if (auto wrong = finish_request_id(typed.request_id, out.request_id)) return wrong;
        out.__isset.request_id = true;
    }
    const auto& is = thrift::g_ashlar_constants;
    if (typed.sync == "always") {
        out.__set_sync(is.SYNC_ALWAYS);
    } else if (typed.sync == "interval") {
        out.__set_sync(is.SYNC_INTERVAL);
    } else if (typed.sync == "never") {
        out.__set_sync(is.SYNC_NEVER);
    } else if (!typed.sync.empty()) {
        return misused("--sync " + typed.sync + " is not one of always, interval, never");
    }
    return std::nullopt;
}

std::optional<Failure> finish_request_id(const std::string& typed, std::string& out) {
    if (const auto id = host::request_id_of_uuid(typed)) {
        out.assign(id->bytes.begin(), id->bytes.end());
        return std::nullopt;
    }
    const auto id = from_hex(typed);
    if (!id || id->size() != 16)
        return misused("--request-id " + typed + " is neither a version 7 UUID nor 16 bytes in hex (32 digits); " +
                       "ashlar(1) shows how to generate an ID");
    out = *id;
    return std::nullopt;
}

std::optional<Failure> finish_ttl(const std::string& typed, std::optional<std::int64_t>& out) {
    if (typed.empty()) return std::nullopt;
    out = kit::read_seconds(typed);
    if (!out) return misused("--ttl " + typed + " is not a duration in whole seconds, such as 30s, 1h30m or 7d");
    return std::nullopt;
}

std::optional<Failure> finish_context(const std::string& typed, std::string& out) {
    auto bytes = from_base64(typed);
    if (!bytes)
        return misused("\"" + typed +
                       "\" is not valid base64: pass it exactly as `ashlar get --show-context` or --json printed it");
    out = *bytes;
    return std::nullopt;
}

}  // namespace ashlar::cli
