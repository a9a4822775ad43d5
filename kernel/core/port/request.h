// One client call as a value, the same whether it came by Thrift or from the simulator.
//
// All views borrow from whoever made the request and stay valid only while Node::step runs; what must last
// longer the node copies. The server has checked frame and container bounds; the node checks everything else.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "kit/serial_entry.h"
#include "kit/table_settings.h"
#include "wire/increment.h"
#include "wire/slow_log_messages.h"

namespace ashlar::port {

struct User;

/// Names a waiting client call; made by the host, unique while the call is open.
struct Ticket {
    std::uint64_t value = 0;
    auto operator<=>(const Ticket&) const = default;
};

enum class Call : std::uint8_t {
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
    changes
};
inline constexpr std::array<View, 12> call_names{"get",  "put",    "remove", "exists",    "multi_get",      "multi_put",
                                                 "scan", "put_if", "settle", "increment", "wait_for_write", "changes"};
static_assert(call_names.size() == static_cast<std::size_t>(Call::changes) + 1);

/// Whether the call may wait for a write, so that its duration says nothing about the node's speed.
inline bool may_wait(Call call) {
    return call >= Call::wait_for_write;
}

/// One key of a request: the whole of a get or put, one item of a multi_get or multi_put.
struct Item {
    View key;
    View value;
    View context;  ///< as given by the client; see has_context
    bool has_context = false;
    bool overwrite = false;  ///< without context: take that of a read made first
    bool has_ttl = false;
    Duration ttl{0};                       ///< with has_ttl: 0 never expires
    std::optional<WallTime> expires = {};  ///< goes before ttl
    std::optional<WallTime> written = {};  ///< of a value that is stored again; else now
    bool operation = false;       ///< the value changes one that merges: not for a table that keeps it as it is
    bool lacks_value = false;     ///< the client set none, which is not an empty one
    bool without_values = false;  ///< get: only the context is wanted
    Duration touch{0};            ///< get: what is found shall live at least so much longer
};

/// Why a client says that it scans a table, for the audit log.
enum class ScanPurpose : std::uint8_t { unstated, exports, removes };

/// The arguments that only `wait_for_write` and `changes` have. WaitRequest and ChangesRequest in ashlar.thrift
/// describe them. The key of a wait is in Request::item, and the size of a page in Request::limit.
struct Following {
    std::optional<View> position;  ///< For a wait, the mark.
    Duration wait{0};
    std::int32_t share = 1;
    std::int32_t shares = 1;
    bool is_group = false;
    bool is_from_now = false;
};

/// The results that only those two calls have. The changes of a page are in Reply::items.
struct Followed {
    View position;  ///< For a wait, the mark.
    bool has_changed = false;
    bool snapshot_begins = false;
    bool snapshot_ends = false;
    bool is_caught_up = false;
    Duration lag{0};
    std::uint32_t unreachable = 0;
    std::optional<std::uint32_t> snapshot_milli;
};

/// The options that only mirrors use. RequestOptions in ashlar.thrift describes them.
struct Mirroring {
    WallTime until{0};
    std::uint32_t term = 0;
    bool is_mirror = false;
    bool is_follower = false;
    bool protects = false;
};

/// MirrorState in ashlar.thrift describes these.
struct MirrorState {
    TableId table;
    WallTime clock;
    bool is_target = false;
    bool is_promoted = false;
    std::uint32_t term = 0;
    std::uint32_t lost_nodes = 0;
    std::uint32_t recoveries = 0;
};

struct Request {
    Call call = Call::get;
    Ticket ticket;
    View table;
    Item item;                    ///< single-key calls; put_if: context is `expected`
    std::span<const Item> items;  ///< multi_*
    Consistency consistency;
    std::optional<bool> strict;  ///< only owners count; nothing: as the table says
    Sync sync = Sync::table_default;
    RequestId request;
    bool repeated = false;     ///< it was sent before, with this request id
    bool only_serial = false;  ///< refused by any other table
    Instant deadline;          ///< the host fills in the default and enforces the ceiling
    // scan
    View page;  ///< with has_page: where to resume
    bool has_page = false;
    View prefix;
    View from_key, to_key;    ///< the first that may come, and the lowest that may not; empty: no bound
    std::uint32_t limit = 0;  ///< 0: the node's default
    bool reverse = false;
    bool keys_only = false;
    ScanPurpose purpose = ScanPurpose::unstated;
    const User* user = nullptr;  ///< nullptr: the node itself, which may do everything
    wire::Increment increment = {};
    Duration unread{0};  ///< How long the request waited in its socket because the event loop was stalled.
    wire::TraceId trace = {};
    bool is_sampled = false;  ///< The client records this trace, so the reply has a Timing even if it is fast.
    const Following* following = nullptr;  ///< Set for the calls that may_wait().
    Mirroring mirroring = {};
};

/// Where a request's time went, for the client's trace.
struct Timing {
    Duration took{0};
    // The longest wait. The cause is `none` if no wait exceeded a millisecond.
    wire::WaitCause cause = wire::WaitCause::none;
    View node;
    Duration waited{0};
};

/// What became of a request. In every answer and every failure.
struct Achieved {
    std::uint32_t answered = 0;
    std::uint32_t owners = 0;
    std::uint32_t synced = 0;
    std::uint32_t hints = 0;
    std::uint32_t needed = 0;
    std::uint32_t replicas = 0;
    Epoch epoch;
    bool merged = false;
    const Timing* timing = nullptr;  ///< Set for slow and sampled requests, and valid as long as the reply's views.
};

/// A version as the client gets it.
struct ReplyVersion {
    View value;
    WallTime wall;
    WallTime expires{0};
    Dot dot;
    View kind = {};  ///< Version::value_kind
};

/// A failed call, or item of a multi_*. The wording is ready for the client.
struct Failure {
    Error error;
    bool retry_safe = true;
    bool may_have_landed = false;  ///< of a write: it may be there, or come yet
    Duration retry_after{0};       ///< overloaded only
    Achieved achieved;
};

/// One key's answer: the whole of a get, one item of a multi_*, one entry of a scan.
struct ReplyItem {
    View key;  ///< multi_* and scan
    std::span<const ReplyVersion> values;
    View context;  ///< as the client shall give it back
    Achieved achieved;
    const Failure* failure = nullptr;  ///< multi_*: this item failed
};

struct Reply {
    Call call = Call::get;
    ReplyItem item;
    bool found = false;                    ///< exists, remove
    bool stored = false;                   ///< put_if, settle
    bool is_serial = false;                ///< the table is
    WallTime written{0};                   ///< put_if and settle in a serial table: the time of what was stored
    bool latest_wins = false;              ///< get: in this table, whatever the context
    std::optional<std::int64_t> sum = {};  ///< put: of a counter that was incremented
    std::span<const ReplyItem> items;      ///< multi_*, scan
    View page;                             ///< scan
    bool has_page = false;
    wire::IncrementResult increment = {};  ///< increment, and settle of one
    Duration expires_in{0};                ///< With `increment`, the time that the key has left, or 0 for no limit.
    const Followed* followed = nullptr;    ///< Set for the calls that may_wait().
    const MirrorState* mirror = nullptr;   ///< Set for a follower's multi_get.
};

/// Whether tables with this conflict resolver are serial, so that a leader orders the writes of each key.
inline bool is_serial_resolver(View name) {
    return name == kit::serial_name;
}

/// A table as everyone knows it; part of the agreed state.
struct Table : kit::TableSettings {
    TableId id;
    std::string name;
    bool is_serial() const { return is_serial_resolver(resolver); }
    bool operator==(const Table&) const = default;
};

}  // namespace ashlar::port
