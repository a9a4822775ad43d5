// Encodes and decodes every call of the client API, in both protocols, with Thrift's generated code.
//
// The functions are pure, and no other code uses the generated client structs. A decoded request borrows from
// ParsedRequest::holder. Replies and errors are appended as whole frames.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/thrift/read_outcome.h"
#include "host/thrift/reply_to.h"
#include "host/thrift/request_options.h"
#include "port/request.h"

namespace ashlar::host {

enum class ClientMethod : std::uint8_t {
    unknown,
    hello,
    get,
    put,
    remove,
    exists,
    multi_get,
    multi_put,
    scan,
    put_if,
    settle,
    increment,
    wait_for_write,
    changes,
    replace,
    ring
};

ClientMethod client_method(View name);
/// Returns the method's name for replies. The view points to static storage.
View method_name(ClientMethod method);

struct ParsedRequest {
    port::Request node_request;
    RequestOptions options;
    std::vector<port::Item> items;
    port::Following following;
    Result<void> verdict;                ///< An error if a field is invalid; the node then never sees the request.
    std::shared_ptr<const void> holder;  ///< Owns the memory that the views point to.
};

/// Decodes a call of any method except hello and ring.
ReadOutcome parse_request(ClientMethod method, WireFormat format, View payload, ParsedRequest& out);

/// The caller's user name and permissions, as hello reports them.
struct UserFacts {
    std::string name;
    std::vector<std::pair<std::string, std::string>> rights;  ///< By table name, or "" for the cluster.
    bool named_only = false;
    bool tables_named_only = false;
};

struct HelloFacts {
    std::string server_version;
    std::string cluster;
    std::uint64_t origin = 0;  ///< A random ID that tells clusters of the same name apart. 0 without a ring.
    std::string node;
    Epoch epoch;
    std::uint32_t entry_bytes_max = 0;
    std::uint32_t merged_bytes_max = 0;
    std::uint32_t batch_max = 0;
    std::uint32_t page_max = 0;
    std::uint32_t frame_bytes_max = 0;
    std::string partitioner;
    UserFacts user{};
    View token_function{};  ///< See kit/token_function.h.
};

struct ParsedHello {
    std::string client;
    std::int32_t api_version = 0;
    bool omits_newest_value = false;
};

ReadOutcome parse_hello(WireFormat format, View payload, ParsedHello& out);
/// Identifies the ring that the client has cached, by its epoch and the hash of the members' addresses.
struct KnownRing {
    std::optional<std::int64_t> epoch;
    std::optional<std::int64_t> addresses;
};
ReadOutcome parse_ring(WireFormat format, View payload, KnownRing& known);

void encode_reply(const ReplyTo& to, const port::Reply& reply, Bytes& out);
void encode_refusal(const ReplyTo& to, const port::Failure& failure, Bytes& out);
void encode_hello(const ReplyTo& to, const HelloFacts& facts, Bytes& out);
/// A table whose requests a client routes differently, because it has key groups or is serial.
struct RoutedTable {
    const port::Table* table = nullptr;
    bool is_serial = false;
};
/// Encodes the reply to `ring`. `addresses` are those of the ring's members, in the same order. The members and the
/// partitions are omitted if the client's cached ring is current.
void encode_ring(const ReplyTo& to, const Ring& ring, const std::vector<std::string>& addresses,
                 const HelloFacts& facts, std::span<const RoutedTable> tables, const KnownRing& known, Bytes& out);
/// Encodes a TApplicationException of type UNKNOWN_METHOD that names the method.
void encode_unknown_method(WireFormat format, std::int32_t number, View method, Bytes& out);

}  // namespace ashlar::host
