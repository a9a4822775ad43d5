#include "wire/codec.h"

#include <array>
#include <type_traits>
#include <utility>

#include "wire/feed_fields.h"
#include "wire/repair_fields.h"
#include "wire/serial_fields.h"
#include "wire/slow_log_fields.h"

namespace ashlar::wire {
namespace {

constexpr std::size_t kinds = std::variant_size_v<Message>;

constexpr std::uint8_t greeting_kind = 0, digest_kind = 9, delta_kind = 10, rights_kind = 40, first_of_11 = 42;
constexpr std::uint8_t first_of_13 = 47, first_of_14 = 56;
static_assert(std::is_same_v<std::variant_alternative_t<greeting_kind, Message>, Greeting> &&
              std::is_same_v<std::variant_alternative_t<digest_kind, Message>, GossipDigest> &&
              std::is_same_v<std::variant_alternative_t<delta_kind, Message>, GossipDelta> &&
              std::is_same_v<std::variant_alternative_t<rights_kind, Message>, RightsRequest>);

template <std::size_t I>
bool decode_as(FieldReader& in, Message& message) {
    using M = std::variant_alternative_t<I, Message>;
    M& m = std::holds_alternative<M>(message) ? std::get<M>(message) : message.emplace<M>();
    fields(in, m, static_cast<const M*>(nullptr));
    return std::is_same_v<M, Greeting> ? in.ok() : in.done();
}

template <std::size_t... I>
constexpr auto decoders(std::index_sequence<I...>) {
    return std::array<bool (*)(FieldReader&, Message&), kinds>{&decode_as<I>...};
}

}  // namespace

bool is_known_kind(std::size_t kind, std::uint8_t protocol) {
    if (protocol < protocol_min) return kind == greeting_kind || kind == digest_kind || kind == delta_kind;
    if (protocol >= protocol_of_feeds) return kind < kinds;
    return kind < (protocol < 10   ? rights_kind
                   : protocol < 11 ? first_of_11
                   : protocol < 13 ? first_of_13
                                   : first_of_14);
}

bool is_known(const Message& message, std::uint8_t protocol) {
    const auto* serial = std::get_if<SerialRequest>(&message);
    if (serial != nullptr && serial->kind == SerialRequest::Kind::increment) return protocol >= protocol_of_increments;
    return is_known_kind(message.index(), protocol);
}

std::size_t encoded_bytes(const Message& message, std::uint8_t protocol) {
    FieldSizer size(protocol);
    std::visit([&size](const auto& m) { fields(size, m, &m); }, message);
    return 1 + size.size();
}

void encode(const Message& message, Bytes& out, std::uint8_t protocol) {
    FieldWriter io(out, protocol);
    io.u8(static_cast<std::uint8_t>(message.index()));
    std::visit([&io]<class M>(const M& m) { fields(io, m, static_cast<const M*>(nullptr)); }, message);
}

bool decode(View bytes, Message& message, std::uint8_t protocol) {
    if (bytes.empty()) return false;
    auto kind = static_cast<std::uint8_t>(bytes[0]);
    if (!is_known_kind(kind, protocol)) return false;
    static constexpr auto table = decoders(std::make_index_sequence<kinds>());
    FieldReader in(bytes.substr(1), protocol);
    return table[kind](in, message);
}

const char* name_of(const Message& message) {
    static constexpr std::array<const char*, kinds> names{
        "greeting",         "read_request",    "read_response",     "write_request",
        "write_response",   "scan_request",    "scan_response",     "forward_request",
        "forward_response", "gossip_digest",   "gossip_delta",      "probe",
        "probe_response",   "prepare",         "promise",           "accept",
        "accepted",         "state_request",   "push_state",        "push_hint",
        "hint_ack",         "explain_request", "explain_response",  "relay_request",
        "hash_request",     "hash_response",   "fetch_request",     "fetch_response",
        "push_entries",     "entries_ack",     "sync_result",       "forward_ready",
        "forward_start",    "load_request",    "load_response",     "group_request",
        "group_response",   "group_result",    "hints_request",     "hints_response",
        "rights_request",   "rights_response", "serial_request",    "serial_response",
        "serial_read",      "serial_write",    "serial_vote",       "decided",
        "usage_report",     "usage_totals",    "condition_request", "condition_response",
        "clear_request",    "clear_response",  "slow_log_request",  "slow_log_response",
        "log_request",      "log_response",    "watch_request",     "watch_response",
        "write_notice"};
    return names[message.index()];
}

}  // namespace ashlar::wire
