// The requests that simulated clients send to a machine, and the responses that they get. Both own their bytes.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "port/admin_calls.h"
#include "port/request.h"
#include "server/planning/ring_request.h"
#include "server/slow_log/calls.h"

namespace ashlar::sim {

/// One key of an order or an answer, owning its bytes.
struct OwnedItem {
    Bytes key;
    Bytes value;
    Bytes context;
    bool has_context = false;
    bool overwrite = false;
    bool has_ttl = false;
    Duration ttl{0};
    Duration touch{0};
};

struct OwnedOrder {
    port::Call call = port::Call::get;
    std::string table = "default";
    std::string user;  ///< empty: nobody is asked for rights
    OwnedItem item;
    std::vector<OwnedItem> items;
    Sync sync = Sync::table_default;
    Consistency consistency;
    bool strict = false;
    RequestId request;
    bool repeated = false;
    Duration timeout = seconds(5);
    Bytes page;
    bool has_page = false;
    std::uint32_t limit = 0;
    bool reverse = false;
    bool keys_only = false;
    Bytes prefix, from_key, to_key;
    wire::Increment increment;
    port::Following following;      ///< Its position is not used, because a view would not survive a copy.
    std::optional<Bytes> position;  ///< The position in a change feed, or the mark of a watch.
};

struct OwnedAnswer {
    enum class Kind : std::uint8_t {
        reply,
        failure,
        lost,       ///< the machine went down with the order inside
        unreached,  ///< the machine was down
    };
    struct One {
        Bytes key;
        std::vector<Bytes> values;
        Bytes context;
        std::optional<Error> error;
        bool retry_safe = true;        ///< of an error
        bool may_have_landed = false;  ///< the same
        port::Achieved achieved;
        std::vector<WallTime> expiries;  ///< of the values
        WallTime written{0};             ///< of the first value
        wire::Reason reason{};           ///< The reason for the error, if there is one.
    };
    Kind kind = Kind::reply;
    One item;
    std::vector<One> items;
    bool found = false;
    bool stored = false;
    wire::IncrementResult increment;
    std::optional<std::int64_t> sum;  ///< The value of a CRDT counter that a put has incremented.
    WallTime written{0};              ///< of what was stored, or of the first value that is shown
    Bytes page;
    bool has_page = false;
    port::Failure failure;
    std::optional<port::Table> table;
    std::optional<server::RingReport> ring;
    port::Confirmation confirmation;
    std::optional<server::SlowReport> slow;
    // For the calls that may wait. `table` is then the table as the node knew it when the call arrived.
    port::Followed followed;  ///< Its position is in `position`.
    Bytes position;
    Epoch epoch;  ///< The node's epoch when the call arrived.
    bool has_epoch_changed = false;
};
using Answered = std::function<void(const OwnedAnswer&)>;

}  // namespace ashlar::sim
