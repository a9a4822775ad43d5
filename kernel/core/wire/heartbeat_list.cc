#include "wire/heartbeat_list.h"

#include <array>
#include <bit>
#include <cstring>

#include "wire/codec.h"

namespace ashlar::wire {
namespace {

constexpr std::size_t heartbeat_mark_least = sizeof(NodeId) + 4;
constexpr std::size_t heartbeat_mark_most = sizeof(NodeId) + 4 * 10;

std::size_t varint_length(std::uint64_t value) {
    return static_cast<std::size_t>((std::bit_width(value | 1) * 9 + 64) / 64);
}

char* store_varint(char* at, std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) *at++ = static_cast<char>(value | 0x80);
    *at++ = static_cast<char>(value);
    return at;
}

/// Reads at most 9 bytes, which suffice for every valid heartbeat. Clears `ok` if the varint is longer or is not in its
/// shortest form.
inline std::uint64_t load_varint(const char*& at, bool& ok) {
    std::uint64_t value = static_cast<std::uint8_t>(*at++);
    if (value < 0x80) return value;
    value &= 0x7f;
    for (int shift = 7; shift < 63; shift += 7) {
        const std::uint64_t byte = static_cast<std::uint8_t>(*at++);
        value |= (byte & 0x7f) << shift;
        if (byte >= 0x80) continue;
        ok = ok && byte != 0;
        return value;
    }
    ok = false;
    return 0;
}

/// Decodes one mark from a buffer of at least heartbeat_mark_most bytes. Returns its length, or 0 if it is invalid.
inline std::size_t load_mark(const char* const first, HeartbeatMark& mark) {
    const char* at = first + sizeof(NodeId);
    bool ok = true;
    const std::uint64_t incarnation = load_varint(at, ok), heartbeat = load_varint(at, ok);
    const std::uint64_t news_age = load_varint(at, ok), lag = load_varint(at, ok);
    if (!ok || incarnation > UINT32_MAX || (news_age | lag) > UINT16_MAX || news_age + lag > heartbeat) return 0;
    mark = HeartbeatMark{NodeId{kit::load<std::uint64_t>(first)}, heartbeat, static_cast<std::uint32_t>(incarnation),
                         static_cast<std::uint16_t>(news_age), static_cast<std::uint16_t>(lag)};
    return static_cast<std::size_t>(at - first);
}

}  // namespace

std::size_t heartbeats_bytes(const std::vector<HeartbeatMark>& marks) {
    std::size_t bytes = varint_length(marks.size()) + marks.size() * sizeof(NodeId);
    for (const HeartbeatMark& mark : marks)
        bytes += varint_length(mark.incarnation) + varint_length(mark.heartbeat) + varint_length(mark.news_age) +
                 varint_length(mark.lag);
    return bytes;
}

void write_heartbeats(const std::vector<HeartbeatMark>& marks, kit::Writer& out) {
    out.varint(marks.size());
    std::array<char, 4096> chunk;
    char* at = chunk.data();
    const auto flush = [&] {
        out.raw(chunk.data(), static_cast<std::size_t>(at - chunk.data()));
        at = chunk.data();
    };
    for (const HeartbeatMark mark : marks) {
        if (at > chunk.data() + chunk.size() - heartbeat_mark_most) flush();
        std::memcpy(at, &mark.node.value, sizeof(NodeId));
        at = store_varint(at + sizeof(NodeId), mark.incarnation);
        at = store_varint(at, mark.heartbeat);
        at = store_varint(at, mark.news_age);
        at = store_varint(at, mark.lag);
    }
    flush();
}

void read_heartbeats(kit::Reader& in, std::vector<HeartbeatMark>& marks) {
    const std::uint64_t count = in.count(heartbeat_mark_least);
    if (count > members_max) in.spoil();
    marks.resize(in.ok() ? count : 0);
    const View bytes(in.position(), in.left());
    std::size_t used = 0;
    NodeId previous;
    for (HeartbeatMark& mark : marks) {
        const std::size_t left = bytes.size() - used;
        std::size_t length = 0;
        if (left >= heartbeat_mark_most) {
            length = load_mark(bytes.data() + used, mark);
        } else {
            std::array<char, heartbeat_mark_most> padded{};
            bytes.copy(padded.data(), left, used);
            length = load_mark(padded.data(), mark);
        }
        if (length == 0 || length > left || mark.node <= previous) return in.spoil();
        previous = mark.node;
        used += length;
    }
    (void)in.bytes(used);
}

}  // namespace ashlar::wire
