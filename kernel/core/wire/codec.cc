#include "wire/codec.h"

#include <array>
#include <type_traits>
#include <utility>

#include "kit/invariant.h"
#include "wire/repair_fields.h"

namespace ashlar::wire {
namespace {

struct CoreType {
    std::uint8_t number;
    const char* name;
    std::uint8_t since = protocol_min;
};

/// The wire number and name of each alternative of Message, in order. Modules use the numbers that are skipped.
constexpr CoreType core_types[] = {
    {0, "greeting", 0},      {1, "read_request"},     {2, "read_response"},    {3, "write_request"},
    {4, "write_response"},   {5, "scan_request"},     {6, "scan_response"},    {7, "forward_request"},
    {8, "forward_response"}, {9, "gossip_digest", 0}, {10, "gossip_delta", 0}, {11, "probe"},
    {12, "probe_response"},  {13, "prepare"},         {14, "promise"},         {15, "accept"},
    {16, "accepted"},        {17, "state_request"},   {18, "push_state"},      {19, "push_hint"},
    {20, "hint_ack"},        {23, "relay_request"},   {24, "hash_request"},    {25, "hash_response"},
    {26, "fetch_request"},   {27, "fetch_response"},  {28, "push_entries"},    {29, "entries_ack"},
    {30, "sync_result"},     {31, "forward_ready"},   {32, "forward_start"},   {33, "load_request"},
    {34, "load_response"},   {35, "group_request"},   {36, "group_response"},  {37, "group_result"},
    {38, "hints_request"},   {39, "hints_response"},  {40, "rights_request"},  {41, "rights_response"},
    {47, "decided"},         {52, "clear_request"},   {53, "clear_response"},
};
constexpr std::size_t core_count = std::size(core_types);
static_assert(core_count + 1 == std::variant_size_v<Message>);

template <std::size_t I>
bool decode_as(FieldReader& in, Message& message) {
    using M = std::variant_alternative_t<I, Message>;
    M& m = std::holds_alternative<M>(message) ? std::get<M>(message) : message.emplace<M>();
    fields(in, m, static_cast<const M*>(nullptr));
    return std::is_same_v<M, Greeting> ? in.ok() : in.done();
}

/// How the message with a given number is decoded. At most one of the two pointers is set.
struct Decoder {
    std::uint8_t since = 0;
    bool (*core)(FieldReader&, Message&) = nullptr;
    const MessageType* module = nullptr;

    bool is_used() const { return core != nullptr || module != nullptr; }
};

template <std::size_t... I>
constexpr std::array<Decoder, 256> core_decoders(std::index_sequence<I...>) {
    std::array<Decoder, 256> out{};
    ((out[core_types[I].number] = Decoder{core_types[I].since, &decode_as<I>}), ...);
    return out;
}

/// Indexed by number. Modules add their messages before main() begins, and the table is constant afterwards.
constinit std::array<Decoder, 256> decoders = core_decoders(std::make_index_sequence<core_count>());

void fields(FieldSizer& io, const ModuleMessage& m, const ModuleMessage*) {
    m.type_of_body->codec.count(io, m.body);
}
void fields(FieldWriter& io, const ModuleMessage& m, const ModuleMessage*) {
    m.type_of_body->codec.write(io, m.body);
}

}  // namespace

MessageType::MessageType(std::uint8_t wire_number, const char* log_name, std::uint8_t first_protocol, Codec functions)
    : number(wire_number), name(log_name), since(first_protocol), codec(functions) {
    kit::invariant(!decoders[number].is_used(), "every message has a number of its own");
    decoders[number] = Decoder{since, nullptr, this};
}

bool is_known_kind(std::uint8_t kind, std::uint8_t protocol) {
    return decoders[kind].is_used() && protocol >= decoders[kind].since;
}

bool is_known(const Message& message, std::uint8_t protocol) {
    const auto* outer = std::get_if<ModuleMessage>(&message);
    return protocol >= (outer != nullptr ? outer->type_of_body->since : core_types[message.index()].since);
}

std::size_t encoded_bytes(const Message& message, std::uint8_t protocol) {
    FieldSizer size(protocol);
    std::visit([&size](const auto& m) { fields(size, m, &m); }, message);
    return 1 + size.size();
}

void encode(const Message& message, Bytes& out, std::uint8_t protocol) {
    FieldWriter io(out, protocol);
    io.u8(number_of(message));
    std::visit([&io](const auto& m) { fields(io, m, &m); }, message);
}

bool decode(View bytes, Message& message, std::uint8_t protocol) {
    if (bytes.empty() || !is_known_kind(static_cast<std::uint8_t>(bytes[0]), protocol)) return false;
    const Decoder& decoder = decoders[static_cast<std::uint8_t>(bytes[0])];
    FieldReader in(bytes.substr(1), protocol);
    if (decoder.core != nullptr) return decoder.core(in, message);
    auto* reused = std::get_if<ModuleMessage>(&message);
    ModuleMessage& outer = reused != nullptr ? *reused : message.emplace<ModuleMessage>();
    outer.type_of_body = decoder.module;
    decoder.module->codec.read(in, outer.body);
    return in.done();
}

std::uint8_t number_of(const Message& message) {
    const auto* outer = std::get_if<ModuleMessage>(&message);
    return outer != nullptr ? outer->type_of_body->number : core_types[message.index()].number;
}

const char* name_of(const Message& message) {
    const auto* outer = std::get_if<ModuleMessage>(&message);
    return outer != nullptr ? outer->type_of_body->name : core_types[message.index()].name;
}

}  // namespace ashlar::wire
