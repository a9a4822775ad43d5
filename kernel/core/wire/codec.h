// Encodes and decodes messages. docs/internals/wire.md describes their bytes.
//
// Each message has one description (fields.h) for both directions, so writing and reading cannot drift apart. Decoding
// rejects a message that is unknown in the protocol, not canonical, too long, or followed by further bytes, and
// allocates only in proportion to the bytes that are present. Only a greeting may end with unknown fields, because it
// is read before the nodes have agreed on a protocol. Any thread may call these functions.
#pragma once

#include "kit/bytes.h"
#include "wire/message.h"

namespace ashlar::wire {

/// The maximum number of nodes in a gossip message or in any other list of nodes.
inline constexpr std::size_t members_max = 4096;
/// The maximum number of entries in a page and of siblings in a response. It is the ceiling of limits.page_entries.
inline constexpr std::size_t lines_max = 100'000;
/// The maximum number of ranges, partitions or tables in one message.
inline constexpr std::size_t pieces_max = 65'536;
/// The maximum number of nodes to which a relay passes one write.
inline constexpr std::size_t onward_max = 256;
/// The maximum number of plugins of one kind that a node reports.
inline constexpr std::size_t plugins_max = 256;

/// Whether a protocol has a message with this number. Protocols below protocol_min have only greetings and gossip.
/// Every release sends those in its oldest protocol until it knows the receiver, which is protocol 6 for 0.15.0 and
/// 0.16.0. They also identify a node that is too old, so that it is reported as rejected rather than as down.
bool is_known_kind(std::uint8_t kind, std::uint8_t protocol);
bool is_known(const Message& message, std::uint8_t protocol);
/// Returns the number of bytes that encode() will append.
std::size_t encoded_bytes(const Message& message, std::uint8_t protocol = protocol_max);
/// Appends the message's number, and those of its fields that the protocol has.
void encode(const Message& message, Bytes& out, std::uint8_t protocol = protocol_max);
/// Returns false if the message is unknown or damaged. The views in `message` point into `bytes`.
bool decode(View bytes, Message& message, std::uint8_t protocol = protocol_max);
/// Returns the number that identifies the message's type on the wire.
std::uint8_t number_of(const Message& message);
/// Returns the name of the message's type for logs and metrics.
const char* name_of(const Message& message);

}  // namespace ashlar::wire
