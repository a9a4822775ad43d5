// The minimum of gRPC that is needed to benchmark etcd: HTTP/2 frames (RFC 9113) and protobuf fields.
//
// Response headers are never decoded, and settings and pings are never acknowledged, which etcd tolerates.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ashlar::cli::bench::grpc {

inline constexpr char data_frame = 0, headers_frame = 1, reset_frame = 3, settings_frame = 4, window_frame = 8;
inline constexpr char end_stream = 1, end_headers = 4;
inline constexpr std::size_t frame_head_bytes = 9;
/// The default SETTINGS_MAX_FRAME_SIZE. A request must fit into one frame.
inline constexpr std::size_t frame_bytes_max = 16'384;
/// A compression flag and a length precede each message.
inline constexpr std::size_t message_head_bytes = 5;

inline std::string big_endian(std::uint64_t value, int bytes) {
    std::string out;
    for (int i = bytes - 1; i >= 0; --i) out.push_back(static_cast<char>(value >> (8 * i)));
    return out;
}

inline std::size_t number_at(std::string_view bytes, std::size_t at, std::size_t size) {
    std::size_t out = 0;
    for (const char byte : bytes.substr(at, size)) out = out << 8 | static_cast<unsigned char>(byte);
    return out;
}

inline std::string frame(char type, char flags, std::uint32_t stream, const std::string& body) {
    return big_endian(body.size(), 3) + type + flags + big_endian(stream, 4) + body;
}

/// Allows the server to send this many more bytes on the connection.
inline std::string window_update(std::size_t bytes) {
    return frame(window_frame, 0, 0, big_endian(bytes, 4));
}

/// The connection preface, which opens the flow-control window as far as possible.
inline std::string preface() {
    constexpr std::size_t window_max = 0x7FFF'FFFF, window_default = 65'535;
    return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings_frame, 0, 0, {}) +
           window_update(window_max - window_default);
}

/// A length-delimited protobuf field with a number below 16.
inline std::string field(int number, std::string_view bytes) {
    std::string out(1, static_cast<char>(number << 3 | 2));
    std::size_t size = bytes.size();
    for (; size >= 128; size >>= 7) out.push_back(static_cast<char>(size | 128));
    out.push_back(static_cast<char>(size));
    return out.append(bytes);
}

/// Removes a varint from the front of `bytes`. Returns nothing if it is incomplete or too long.
inline std::optional<std::uint64_t> read_varint(std::string_view& bytes) {
    std::uint64_t out = 0;
    for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
        const auto byte = static_cast<unsigned char>(bytes.front());
        bytes.remove_prefix(1);
        out |= std::uint64_t{byte & 127U} << shift;
        if (byte < 128) return out;
    }
    return std::nullopt;
}

/// The first length-delimited field with this number. Returns nothing if there is none or the message is malformed.
inline std::optional<std::string_view> find_field(std::string_view message, std::uint64_t number) {
    while (!message.empty()) {
        const auto tag = read_varint(message), value = read_varint(message);
        if (!tag || !value) break;
        if ((*tag & 7) == 0) continue;
        if ((*tag & 7) != 2 || *value > message.size()) break;
        if (*tag >> 3 == number) return message.substr(0, *value);
        message.remove_prefix(*value);
    }
    return std::nullopt;
}

/// A HEADERS frame and a DATA frame that call the method at `path`, which is shorter than 127 bytes.
inline std::string call(std::uint32_t stream, std::string_view path, const std::string& message) {
    // HPACK without Huffman coding or a dynamic table.
    std::string headers = "\x83\x86";  // :method POST, :scheme http
    const auto add = [&](std::string_view name, std::string_view value) {
        headers.append(name).append(1, static_cast<char>(value.size())).append(value);
    };
    add("\x04", path);                    // :path
    add("\x01", "127.0.0.1");             // :authority
    add("\x0f\x10", "application/grpc");  // content-type
    add({"\0\2te", 4}, "trailers");
    return frame(headers_frame, end_headers, stream, headers) +
           frame(data_frame, end_stream, stream, '\0' + big_endian(message.size(), 4) + message);
}

/// Passes the payload of each DATA frame to `on_data`, up to the frame that ends a stream. Returns the offset behind
/// that frame, 0 if it has not arrived yet, or nothing if the bytes are not HTTP/2.
template <class DataHandler>
std::optional<std::size_t> walk_response(std::string_view bytes, DataHandler on_data) {
    for (std::size_t at = 0; bytes.size() - at >= frame_head_bytes;) {
        const std::size_t length = number_at(bytes, at, 3);
        const char type = bytes[at + 3], flags = bytes[at + 4];
        if (length > frame_bytes_max) return std::nullopt;
        if (bytes.size() - at < frame_head_bytes + length) break;
        if (type == data_frame) on_data(bytes.substr(at + frame_head_bytes, length));
        at += frame_head_bytes + length;
        const bool may_end = type == data_frame || type == headers_frame;
        if (type == reset_frame || (may_end && (flags & end_stream) != 0)) return at;
    }
    return 0;
}

}  // namespace ashlar::cli::bench::grpc
