// Encodes requests and decodes responses for Ashlar, Redis and etcd. Performs no I/O.
//
// A connection has one request in flight, so a response always belongs to the last request.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ashlar_types.h"

namespace ashlar::cli::bench {

enum class Call : std::uint8_t { get, put, scan };

struct Found {
    std::string key;
    std::vector<std::string> values;
};

struct Answer {
    bool is_done = false;
    std::vector<std::string> values;  ///< The result of a get. Several values are siblings.
    std::string context;              ///< The causal context for a following put.
    bool is_stale = false;            ///< A conditional put found a different value, whose context is in `context`.
    std::vector<Found> entries;       ///< The result of a scan.
    std::string page;                 ///< The token for a scan's next page. Empty after the last page.
    std::string refusal;              ///< Why the request failed.
    bool may_have_landed = false;     ///< The request failed, but a write may have been applied anyway.
    int retry_after_ms = 0;
    std::int32_t error_code = 0;  ///< One of ERROR_*, or 0 if the server has no such codes.
    std::string acknowledgement;  ///< Flow-control bytes that must precede the connection's next request.
};

class Protocol {
public:
    virtual ~Protocol() = default;

    /// The bytes that must precede the first request of a connection.
    virtual std::string preface() const { return {}; }

    // get(), put() and scan() return the bytes of a whole request, which stay valid until the next call.
    virtual std::string_view get(const std::string& key) = 0;
    /// A put without a context overwrites the key. `id` is the request ID that identifies retries, and may be empty.
    virtual std::string_view put(const std::string& key, const std::string& value, const std::string& context,
                                 const std::string& id) = 0;
    /// Says whether the following puts are retries, of which an earlier attempt may have arrived.
    virtual void set_repeated(bool) {}
    virtual std::string_view scan(const std::string& page, int entries) = 0;
    virtual bool can_scan() const { return true; }

    /// Returns the length of the response at the start of `bytes`, 0 if that is not known yet, or nothing if the bytes
    /// are not a response.
    virtual std::optional<std::size_t> size_of(std::string_view bytes) const = 0;
    /// Decodes a complete response.
    virtual Answer read(Call call, std::string_view answer) = 0;
};

/// With `conditional`, a put that has a context is sent as put_if.
std::unique_ptr<Protocol> ashlar_protocol(std::string table, const thrift::RequestOptions& options,
                                          bool conditional = false);
std::unique_ptr<Protocol> redis_protocol();
/// The largest value for an etcd benchmark, because each request must fit into one HTTP/2 frame.
inline constexpr int etcd_value_bytes_max = 16'000;
std::unique_ptr<Protocol> etcd_protocol();

}  // namespace ashlar::cli::bench
