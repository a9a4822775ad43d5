#include "wire/frame.h"

#include "kit/checksum.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::wire {
namespace {

constexpr std::uint32_t magic = 0x31485341;  // "ASH1", little-endian

/// Of the length, and of all behind the checksum. Most frames are small: joined first, they cost a third to hash.
std::uint64_t checksum(View frame) {
    char joined[2048];
    const View length = frame.substr(4, 4), rest = frame.substr(head_bytes);
    if (length.size() + rest.size() <= sizeof joined) {
        std::memcpy(joined, length.data(), length.size());
        std::memcpy(joined + length.size(), rest.data(), rest.size());
        return kit::checksum(View(joined, length.size() + rest.size()));
    }
    return kit::checksum(length, rest, 0);
}

/// Whether all messages of a frame's body exist in the protocol.
bool has_only_known(kit::Reader messages, std::uint8_t protocol) {
    while (messages.ok() && messages.left() != 0) {
        const View message = messages.blob();
        if (!message.empty() && !is_known_kind(static_cast<std::uint8_t>(message[0]), protocol)) return false;
    }
    return true;
}

}  // namespace

std::string upgrade_advice(std::uint8_t ours_max, std::uint8_t theirs_max) {
    constexpr std::uint8_t oldest_protocol_of_0_16 = 6;
    if (theirs_max < oldest_protocol_of_0_16)
        return "That node runs a release before 0.4.0: upgrade all such nodes to 0.6.0 first, then to 0.16.0, and then "
               "to this release";
    if (theirs_max < protocol_min)
        return "That node runs a release before 0.15.0: upgrade all such nodes to 0.16.0 first, and then to this "
               "release";
    return theirs_max < ours_max ? "Upgrade that node first, by at most two releases at a time"
                                 : "Upgrade this node first, by at most two releases at a time";
}

std::uint64_t cluster_mark(View cluster_name) {
    return kit::hash64(cluster_name);
}

std::uint8_t FrameWriter::protocol() const {
    return frame_.empty() ? protocol_ : static_cast<std::uint8_t>(frame_[head_bytes]);
}

void FrameWriter::begin() {
    if (!frame_.empty()) return;
    frame_.resize(head_bytes);
    kit::Writer stamp(frame_);
    stamp.u8(protocol_);
    stamp.u64(cluster_);
    stamp.u64(sender_.node.value);
    stamp.u32(sender_.incarnation);
}

bool FrameWriter::add(const Message& message, std::size_t frame_max) {
    constexpr std::size_t length_bytes_max = 10;  // of a varint
    const std::uint8_t spoken = protocol();
    if (!is_known(message, spoken)) return false;
    const std::size_t size = encoded_bytes(message, spoken);
    std::size_t before = frame_.empty() ? head_bytes + stamp_bytes : frame_.size();
    if (before + length_bytes_max + size > frame_max) return false;
    begin();
    // If the frame grew field by field, the field after a large entry would cause a second copy of that entry.
    frame_.reserve(frame_.size() + length_bytes_max + size);
    // In place: what it carries is copied once, from whoever says it into the frame.
    kit::Writer(frame_).varint(size);
    encode(message, frame_, spoken);
    return true;
}

void FrameWriter::take(Bytes& out) {
    begin();
    auto length = static_cast<std::uint32_t>(frame_.size() - head_bytes);
    std::memcpy(frame_.data(), &magic, sizeof magic);
    std::memcpy(frame_.data() + sizeof magic, &length, sizeof length);
    std::uint64_t sum = checksum(frame_);
    std::memcpy(frame_.data() + sizeof magic + sizeof length, &sum, sizeof sum);
    out.swap(frame_);
    frame_.clear();
}

Result<std::uint32_t> body_length(View head, std::uint32_t bytes_max) {
    kit::Reader in(head.substr(0, head_bytes));
    std::uint32_t found = in.u32();
    std::uint32_t length = in.u32();
    if (in.bad() || found != magic) return fail(Code::corrupt, "not an Ashlar frame: bad magic number");
    if (length < stamp_bytes || length > bytes_max)
        return fail(Code::corrupt, kit::text("invalid frame length of ", length, " bytes; the limit is ", bytes_max));
    return length;
}

Result<FrameReader> FrameReader::open(View frame, std::uint64_t cluster) {
    auto out = open_any(frame, cluster);
    if (!out) return out;
    const std::uint8_t spoken = out->protocol_;
    if (spoken > protocol_max || (spoken < protocol_min && (spoken == 0 || !has_only_known(out->in_, spoken))))
        return fail(Code::unsupported, kit::text("the frame uses protocol version ", unsigned{spoken},
                                                 ", but this node supports ", unsigned{protocol_min}, " to ",
                                                 unsigned{protocol_max}, ". ", upgrade_advice(protocol_max, spoken)));
    return out;
}

Result<FrameReader> FrameReader::open_any(View frame, std::uint64_t cluster) {
    auto length = body_length(frame);
    if (!length) return length.error();
    if (frame.size() != head_bytes + *length)
        return fail(Code::corrupt, kit::text("frame length mismatch: ", frame.size(),
                                             " bytes, but its header declares ", head_bytes + *length));
    kit::Reader head(frame.substr(8, 8));
    if (head.u64() != checksum(frame)) return fail(Code::corrupt, "frame checksum mismatch");
    FrameReader out(frame.substr(head_bytes));
    out.protocol_ = out.in_.u8();
    std::uint64_t theirs = out.in_.u64();
    out.sender_.node.value = out.in_.u64();
    out.sender_.incarnation = out.in_.u32();
    if (theirs != cluster)
        return fail(Code::not_authorized, "the frame is from a different cluster: check that cluster.name matches");
    if (out.sender_.node.value == 0) return fail(Code::corrupt, "the frame has no sender");
    return out;
}

bool FrameReader::next(Message& message) {
    if (bad() || in_.left() == 0) return false;
    View bytes = in_.blob();
    if (in_.bad()) return false;
    bad_ = !decode(bytes, message, protocol_);
    return !bad_;
}

}  // namespace ashlar::wire
