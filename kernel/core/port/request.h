// A client's request and its reply as plain values, whether the request came through Thrift or from the simulator.
//
// The views in a request are valid only during Node::step, so the node copies whatever it needs for longer. The host
// has checked the sizes of frames and containers, and the node checks everything else.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "kit/serial_entry.h"
#include "kit/table_settings.h"
#include "wire/increment.h"
#include "wire/reason.h"
#include "wire/slow_entry.h"

namespace ashlar::port {

struct User;

/// Identifies a client call that is waiting for its reply. The host assigns it, and it is unique among open calls.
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

/// The arguments for one key: those of a single-key call, or of one item of a multi_get or multi_put.
struct Item {
    View key;
    View value;
    View context;  ///< The client's causal context, if `has_context` is set.
    bool has_context = false;
    bool overwrite = false;  ///< Without a context, the write reads the key and replaces what it finds.
    bool has_ttl = false;
    Duration ttl{0};                       ///< Valid with `has_ttl`. Zero means that the value never expires.
    std::optional<WallTime> expires = {};  ///< Takes precedence over `ttl`.
    std::optional<WallTime> written = {};  ///< The original write time of a value that is being restored.
    bool operation = false;                ///< The value is a CRDT operation, which a table of plain values rejects.
    bool lacks_value = false;              ///< The client set no value, which differs from an empty value.
    bool without_values = false;           ///< A get returns only the causal context.
    Duration touch{0};                     ///< A get extends the TTL of the values that it finds to at least this.
};

/// The purpose that a client states for a scan, for the audit log.
enum class ScanPurpose : std::uint8_t { unstated, exports, removes };

/// The arguments that only `wait_for_write` and `changes` have. WaitRequest and ChangesRequest in ashlar.thrift
/// describe them. The key of a wait is in Request::item, and the size of a page in Request::limit.
struct Following {
    std::optional<View> position;  ///< Where to resume: the position that the previous call returned.
    Duration wait{0};
    std::int32_t share = 1;
    std::int32_t shares = 1;
    bool is_group = false;
    bool is_from_now = false;
};

/// The results that only `wait_for_write` and `changes` have. The changes of a page are in Reply::items.
struct Followed {
    View position;  ///< The position at which the client's next call resumes.
    bool has_changed = false;
    bool snapshot_begins = false;
    bool snapshot_ends = false;
    bool is_caught_up = false;
    Duration lag{0};
    std::uint32_t unreachable = 0;
    std::optional<std::uint32_t> snapshot_milli;
};

/// The request options for mirroring a table to another cluster. RequestOptions in ashlar.thrift describes them.
struct Mirroring {
    WallTime until{0};
    std::uint32_t term = 0;
    bool is_mirror = false;
    bool is_follower = false;
    bool protects = false;
};

/// The state of a mirrored table. MirrorState in ashlar.thrift describes the fields.
struct MirrorState {
    TableId table;
    WallTime clock;
    bool is_target = false;
    bool is_promoted = false;
    std::uint32_t term = 0;
    std::uint32_t lost_nodes = 0;
    std::uint32_t recoveries = 0;
    bool has_lost_no_nodes = false;
};

struct Request {
    Call call = Call::get;
    Ticket ticket;
    View table;
    Item item;                    ///< For single-key calls. The context of a put_if is the one that it expects.
    std::span<const Item> items;  ///< For multi_get and multi_put.
    Consistency consistency;
    std::optional<bool> strict;  ///< Whether to use a strict quorum. If unset, the table decides.
    Sync sync = Sync::table_default;
    RequestId request;
    bool repeated = false;         ///< The client has sent this request before, with the same request ID.
    bool only_serial = false;      ///< The request fails unless the table is serial.
    bool omits_repeated = false;   ///< The client is not known to set `repeated` on its retries.
    bool avoids_degraded = false;  ///< For older clients: a fallback node counts for a read only if it has the key.
    bool is_merged_value = false;  ///< The values may be as large as Limits::merged_bytes().
    Instant deadline;              ///< The host applies the default and the maximum.
    // The arguments of a scan.
    View page;  ///< The page token at which to resume, if `has_page` is set.
    bool has_page = false;
    View prefix;
    View from_key, to_key;    ///< The half-open range [from_key, to_key). An empty key means no bound.
    std::uint32_t limit = 0;  ///< If 0, the node's default applies.
    bool reverse = false;
    bool keys_only = false;
    ScanPurpose purpose = ScanPurpose::unstated;
    const User* user = nullptr;  ///< If nullptr, the request is the node's own and has all permissions.
    wire::Increment increment = {};
    Duration unread{0};  ///< How long the request waited in its socket because the event loop was stalled.
    wire::TraceId trace = {};
    bool is_sampled = false;  ///< The client records this trace, so the reply has a Timing even if it is fast.
    const Following* following = nullptr;  ///< Set only for wait_for_write and changes.
    Mirroring mirroring = {};
    WallTime copied_until{0};  ///< See RequestOptions.copied_until_us in ashlar.thrift.
};

/// Where a request's time went, for the client's trace.
struct Timing {
    Duration took{0};
    // The longest wait. The cause is `none` if no wait exceeded a millisecond.
    wire::WaitCause cause = wire::WaitCause::none;
    View node;
    Duration waited{0};
};

/// How many replicas took part in a request, and how many were needed. Every reply and failure reports this.
struct Achieved {
    std::uint32_t answered = 0;
    std::uint32_t owners = 0;
    std::uint32_t synced = 0;
    std::uint32_t hints = 0;
    std::uint32_t needed = 0;
    std::uint32_t replicas = 0;
    Epoch epoch;
    bool merged = false;
    bool degraded = false;           ///< A read has reached its quorum only with fallback nodes or incomplete replicas.
    const Timing* timing = nullptr;  ///< Set for slow and sampled requests, and valid as long as the reply's views.
};

/// One version of a value, as it is returned to the client.
struct ReplyVersion {
    View value;
    WallTime wall;
    WallTime expires{0};
    Dot dot;
    View kind = {};  ///< See Version::value_kind.
};

/// Returns the sibling that was written last. The dot breaks ties, so that every node chooses the same one. `values`
/// must not be empty.
inline const ReplyVersion& newest_of(std::span<const ReplyVersion> values) {
    return *std::max_element(values.begin(), values.end(), [](const ReplyVersion& a, const ReplyVersion& b) {
        return std::tie(a.wall, a.dot) < std::tie(b.wall, b.dot);
    });
}

/// An error for a client, with the reason by which a program can recognise it.
struct Rejection {
    Rejection() = default;
    Rejection(Error what, wire::Reason why = wire::Reason::general) : error(std::move(what)), reason(why) {}
    Error error;
    wire::Reason reason = wire::Reason::general;
};
/// The result of a check, which is empty if the request may proceed.
using Objection = std::optional<Rejection>;

inline Rejection reject(Code code, wire::Reason reason, std::string detail) {
    return {fail(code, std::move(detail)), reason};
}

/// The failure of a call or of one item of a batch. Its message is sent to the client as it is.
struct Failure : Rejection {
    Failure() = default;
    /// Describes a request that had no effect. An overloaded node asks for enough time to flush or to sync a few times.
    explicit Failure(Rejection rejection) : Rejection(std::move(rejection)) {
        if (error.code == Code::overloaded) retry_after = milliseconds(100);
    }
    bool retry_safe = true;
    bool may_have_landed = false;  ///< The write may have been applied, or may still be.
    Duration retry_after{0};       ///< Set only for Code::overloaded.
    Achieved achieved;
};

/// The result for one key: that of a single-key call, of one item of a batch, or of one entry of a scan.
struct ReplyItem {
    View key;  ///< Needed only in batches and scans.
    std::span<const ReplyVersion> values;
    View context;  ///< The causal context, in the form in which the client passes it back.
    Achieved achieved;
    const Failure* failure = nullptr;  ///< Set if this item of a batch has failed.
    WallTime removed{0};  ///< For a follower's read of a key without a value, the time of its latest tombstone.
};

struct Reply {
    Call call = Call::get;
    ReplyItem item;
    bool found = false;                    ///< The result of exists and remove.
    bool stored = false;                   ///< The result of put_if and settle.
    bool is_serial = false;                ///< The table is serial.
    WallTime written{0};                   ///< For put_if and settle in a serial table, the time of the stored version.
    bool latest_wins = false;              ///< For a get, the table uses last-write-wins.
    std::optional<std::int64_t> sum = {};  ///< The value of a CRDT counter that a put has incremented.
    std::span<const ReplyItem> items;      ///< The results of a batch or a scan.
    View page;                             ///< The token of a scan's next page, if `has_page` is set.
    bool has_page = false;
    wire::IncrementResult increment = {};  ///< The result of an increment, or of one that `settle` looked up.
    Duration expires_in{0};                ///< With `increment`, the time that the key has left, or 0 for no limit.
    const Followed* followed = nullptr;    ///< Set only for wait_for_write and changes.
    const MirrorState* mirror = nullptr;   ///< Set for a multi_get with Mirroring::is_follower.
};

/// A table's definition, which is part of the cluster metadata.
struct Table : kit::TableSettings {
    TableId id;
    std::string name;
    bool operator==(const Table&) const = default;
};

}  // namespace ashlar::port
