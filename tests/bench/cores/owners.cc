#include "owners.h"

#include <sys/socket.h>
#include <unistd.h>

#include <stdexcept>
#include <string>

#include "kit/hash.h"
#include "load.h"
#include "loopback.h"

namespace ashlar::bench {
namespace {

/// A decoded value of any type in Thrift's binary protocol.
struct Value {
    std::uint64_t number = 0;
    std::string text;
    std::map<std::uint64_t, std::size_t> fields;  ///< For a struct, the index in `parts` of each field ID.
    std::vector<Value> parts;
    const Value& operator[](std::uint64_t field) const { return parts.at(fields.at(field)); }
};

View read_bytes(View& bytes, std::size_t count) {
    if (count > bytes.size()) throw std::runtime_error("the answer to `ring` ends too early");
    const View out = bytes.substr(0, count);
    bytes.remove_prefix(count);
    return out;
}

std::uint64_t read_number(View& bytes, std::size_t count) {
    std::uint64_t out = 0;
    for (const char byte : read_bytes(bytes, count)) out = out << 8 | static_cast<unsigned char>(byte);
    return out;
}

enum Type : std::uint8_t { stop = 0, boolean = 2, i32 = 8, i64 = 10, binary = 11, structure = 12, list = 15 };

Value read_value(View& bytes, std::uint64_t type) {
    Value out;
    if (type == boolean || type == i32 || type == i64) {
        out.number = read_number(bytes, type == boolean ? 1 : type == i32 ? 4 : 8);
    } else if (type == binary) {
        out.text = read_bytes(bytes, read_number(bytes, 4));
    } else if (type == structure) {
        for (std::uint64_t of_field; (of_field = read_number(bytes, 1)) != stop;) {
            out.fields[read_number(bytes, 2)] = out.parts.size();
            out.parts.push_back(read_value(bytes, of_field));
        }
    } else if (type == list) {
        const std::uint64_t of_items = read_number(bytes, 1);
        for (std::uint64_t left = read_number(bytes, 4); left > 0; --left)
            out.parts.push_back(read_value(bytes, of_items));
    } else {
        throw std::runtime_error("the answer to `ring` has Thrift type " + std::to_string(type));
    }
    return out;
}

/// Calls `ring` on the node at `port` and returns its RingResponse (see ashlar.thrift).
Value ask_ring(std::uint16_t port) {
    using namespace std::string_view_literals;
    // The encoded call: frame length, message type, method name, sequence ID and an empty request.
    constexpr View call = "\0\0\0\x15\x80\1\0\1\0\0\0\4ring\0\0\0\7\x0c\0\1\0\0"sv;
    constexpr std::size_t head_bytes = 16;
    const int socket = connect_to(port);
    std::string frame(4, 0);
    bool whole = ::send(socket, call.data(), call.size(), MSG_NOSIGNAL) > 0 &&
                 ::recv(socket, frame.data(), frame.size(), MSG_WAITALL) == 4;
    View bytes = frame;
    frame.resize(read_number(bytes, 4));
    whole = whole && ::recv(socket, frame.data(), frame.size(), MSG_WAITALL) == static_cast<ssize_t>(frame.size());
    ::close(socket);
    if (!whole) throw std::runtime_error("the node at port " + std::to_string(port) + " did not tell its ring");
    bytes = frame;
    read_bytes(bytes, head_bytes);
    return read_value(bytes, structure)[0];
}

}  // namespace

std::map<std::uint16_t, std::vector<std::uint32_t>> keys_by_owner(std::uint16_t port, std::uint32_t keys) {
    constexpr std::uint64_t members = 4, claims = 5, address = 2, first = 1, owner = 2;
    const Value ring = ask_ring(port);
    std::map<Token, std::uint16_t> ports;
    for (const Value& claim : ring[claims].parts) {
        const std::string& endpoint = ring[members].parts.at(claim[owner].number)[address].text;
        ports[std::stoull(claim[first].text, nullptr, 16)] =
            static_cast<std::uint16_t>(std::stoi(endpoint.substr(endpoint.rfind(':') + 1)));
    }
    std::map<std::uint16_t, std::vector<std::uint32_t>> out;
    for (std::uint32_t number = 0; number < keys; ++number)
        out[std::prev(ports.upper_bound(kit::hash64(load_key(number))))->second].push_back(number);
    return out;
}

}  // namespace ashlar::bench
