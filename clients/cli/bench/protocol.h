// The bytes of requests and answers: Ashlar's own protocol, by the generated client, and those of Redis and etcd.
//
// A connection has one request under way, so an answer belongs to the last one. Sends nothing itself.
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
    std::vector<std::string> values;  ///< of a get: several are siblings
    std::string context;              ///< for the put that builds on a get, or on a put
    bool is_stale = false;            ///< a conditional put found something else, of which that is the context
    std::vector<Found> entries;       ///< of a scan
    std::string page;                 ///< of a scan: where it goes on; empty: it was the last
    std::string refusal;              ///< why it is not done
    bool may_have_landed = false;     ///< it is not done, and a write may be there all the same
    int retry_after_ms = 0;
    std::int32_t error_code = 0;  ///< ERROR_*; 0: the server has none
    std::string acknowledgement;  ///< for flow control: bytes that must precede the connection's next request
};

class Protocol {
public:
    virtual ~Protocol() = default;

    /// The bytes that must precede the first request of a connection.
    virtual std::string preface() const { return {}; }

    // Each gives the bytes of a whole request, valid until the next call.
    virtual std::string_view get(const std::string& key) = 0;
    /// Without a context it replaces what is there. `id`: by which a write that is sent again is known; may be empty.
    virtual std::string_view put(const std::string& key, const std::string& value, const std::string& context,
                                 const std::string& id) = 0;
    virtual std::string_view scan(const std::string& page, int entries) = 0;
    virtual bool can_scan() const { return true; }

    /// How long the answer is that these bytes begin with; 0: not known yet. Nothing: it is none.
    virtual std::optional<std::size_t> size_of(std::string_view bytes) const = 0;
    /// Takes a whole answer.
    virtual Answer read(Call call, std::string_view answer) = 0;
};

/// `conditional`: a put with a context is a put_if.
std::unique_ptr<Protocol> ashlar_protocol(std::string table, const thrift::RequestOptions& options,
                                          bool conditional = false);
std::unique_ptr<Protocol> redis_protocol();
/// A key and its value must fit into one HTTP/2 frame, which values up to this size do.
inline constexpr int etcd_value_bytes_max = 16'000;
std::unique_ptr<Protocol> etcd_protocol();

}  // namespace ashlar::cli::bench
