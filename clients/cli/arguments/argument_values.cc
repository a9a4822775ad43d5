#include "arguments/argument_values.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "arguments/duration.h"
#include "ashlar_constants.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

constexpr std::array<std::string_view, 11> level_names = {
    "default", "", "one", "two", "three", "quorum", "all", "local_one", "local_quorum", "each_quorum", "any"};

std::optional<std::int32_t> number(std::string_view text) {
    auto out = parse_number(text, 0, std::numeric_limits<std::int32_t>::max());
    return out ? std::optional(static_cast<std::int32_t>(*out)) : std::nullopt;
}

/// A level by name, or a number of replicas.
std::optional<Failure> consistency_of(const std::string& text, const char* flag, thrift::Consistency& out) {
    if (auto count = number(text)) {
        out.level = thrift::g_ashlar_constants.LEVEL_COUNT;
        out.__set_replicas(*count);
        return std::nullopt;
    }
    auto level = level_of(text);
    if (!level)
        return misused(std::string(flag) + " " + text +
                       " is not a level: one two three quorum all local_one local_quorum each_quorum any, or a number");
    out.level = *level;
    return std::nullopt;
}

}  // namespace

std::optional<std::int32_t> level_of(std::string_view name) {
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
    if (!clients) return clients.failure();
    auto admin = parse_endpoints(typed.admin, 7312);
    if (!admin) return admin.failure();
    std::int64_t timeout_ms = usual_time_ms;
    if (!typed.timeout.empty()) {
        timeout_ms = parse_milliseconds(typed.timeout).value_or(0);
        if (timeout_ms < 1 || timeout_ms > 86'400'000) {
            return misused("--timeout " + typed.timeout +
                           " is not a time between 1ms and 1d, such as 500ms, 2s or 1m30s");
        }
    }
    out.clients = {*clients, "--endpoints or ASHLAR_ENDPOINTS", timeout_ms};
    out.admin = {*admin, "--admin or ASHLAR_ADMIN", timeout_ms};
    if (!typed.keys.empty()) {
        auto read = TlsKeys::read(typed.keys);
        for (Route* route : {&out.clients, &out.admin}) {
            if (read)
                route->keys = *read;
            else
                route->keyless = read.failure();
        }
    }
    out.json = typed.json;
    out.hex = typed.hex;
    return std::nullopt;
}

std::optional<Failure> finish_consistency(const TypedOptions& typed, thrift::RequestOptions& out) {
    if (!typed.level.empty() && typed.replicas) return misused("--level and --replicas exclude each other");
    if (typed.replicas && *typed.replicas < 1) return misused("--replicas must be at least 1");
    thrift::Consistency wanted;
    if (!typed.level.empty()) {
        if (auto bad = consistency_of(typed.level, "--level", wanted)) return bad;
    } else if (typed.replicas) {
        wanted.level = thrift::g_ashlar_constants.LEVEL_COUNT;
        wanted.__set_replicas(*typed.replicas);
    }
    if (typed.owners_only) {
        wanted.__set_owners_only(*typed.owners_only);
        wanted.__set_strict(*typed.owners_only);  // for nodes before 0.3.0
    }
    if (!typed.level.empty() || typed.replicas || typed.owners_only) out.__set_consistency(wanted);
    if (!typed.request_id.empty()) {
        const auto id = from_hex(typed.request_id);
        if (!id || id->size() != 16)
            return misused("--request-id " + typed.request_id +
                           " is not 16 bytes in hex, such as openssl rand -hex 16 gives");
        out.__set_request_id(*id);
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

std::optional<Failure> finish_ttl(const std::string& typed, std::optional<std::int64_t>& out) {
    if (typed.empty()) return std::nullopt;
    out = parse_seconds(typed);
    if (!out) return misused("--ttl " + typed + " is not a time in whole seconds, such as 30s, 1h30m or 7d");
    return std::nullopt;
}

std::optional<Failure> finish_context(const std::string& typed, std::string& out) {
    auto bytes = from_base64(typed);
    if (!bytes)
        return misused("\"" + typed + "\" is not base64: give it as `ashlar get --show-context` or --json printed it");
    out = *bytes;
    return std::nullopt;
}

std::optional<Failure> finish_table(const TypedTable& typed, thrift::CreateTableRequest& out) {
    out.name = typed.name;
    if (auto count = number(typed.replicas)) {
        out.__set_replicas(*count);
    } else if (!typed.replicas.empty()) {
        std::vector<thrift::ReplicationEntry> entries;
        std::string_view rest = typed.replicas;
        while (!rest.empty()) {
            std::string_view part = rest.substr(0, rest.find(','));
            rest.remove_prefix(std::min(rest.size(), part.size() + 1));
            part = trimmed(part);
            auto sign = part.find('=');
            auto replicas = sign == std::string_view::npos ? std::nullopt : number(part.substr(sign + 1));
            if (sign == 0 || !replicas)
                return misused("--replicas " + typed.replicas + " is neither a number nor like east=3,west=2");
            thrift::ReplicationEntry entry;
            entry.__set_datacentre(std::string(part.substr(0, sign)));
            entry.__set_replicas(*replicas);
            entries.push_back(entry);
        }
        out.__set_per_datacentre(entries);
    }
    if (!typed.resolver.empty()) out.__set_resolver(typed.resolver);
    if (!typed.engine.empty()) out.__set_engine(typed.engine);
    std::optional<std::int64_t> ttl;
    if (auto bad = finish_ttl(typed.ttl, ttl)) return bad;
    if (ttl) out.__set_ttl_s(*ttl);
    thrift::Consistency read, write;
    if (!typed.read.empty()) {
        if (auto bad = consistency_of(typed.read, "--read", read)) return bad;
        out.__set_read_consistency(read);
    }
    if (!typed.write.empty()) {
        if (auto bad = consistency_of(typed.write, "--write", write)) return bad;
        out.__set_write_consistency(write);
    }
    if (typed.owners_only) out.__set_owners_only(*typed.owners_only);
    if (typed.blind_puts) out.__set_blind_puts(*typed.blind_puts);
    return std::nullopt;
}

}  // namespace ashlar::cli
