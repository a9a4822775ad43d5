// The messages of watches and change feeds. They use the peer link.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/types.h"
#include "wire/module_message.h"
#include "wire/ref.h"

namespace ashlar::feed {

inline constexpr std::uint32_t log_records_max = 4096;
/// A subscriber relies on a subscription for this long after requesting it. The replica keeps it somewhat longer.
inline constexpr Duration subscription_time = seconds(30);

/// Asks a member for the records in its change log of a table that concern some tokens.
struct LogRequest {
    enum class From : std::uint8_t {
        cursor,
        beginning,  ///< The whole log, for a member that joined after the epoch `joined_after`.
        end,
    };
    wire::Ref ref;
    TableId table;
    TokenRange tokens;
    From from = From::cursor;
    std::uint64_t cursor = 0;
    Epoch joined_after;
    std::uint32_t limit = 0;
    std::uint64_t gap_end = 0;  ///< If set, the follower has missed records before this cursor.
    bool subscribes = false;    ///< If the response reaches the end of the log, the next record causes a WriteNotice.
    static const wire::MessageType type;
};

struct LogRecord {
    std::uint64_t number = 0;
    Duration age{0};  ///< The record's age, which unlike a timestamp is not affected by clock skew.
    View key;
};

struct LogResponse {
    wire::Ref ref;
    wire::Fault fault;
    Epoch epoch;
    bool has_gap = false;  ///< The log no longer has the requested cursor, so `next` is its end.
    /// The writes that the follower missed, up to LogRequest::gap_end, have since reached all replicas.
    bool is_gap_repaired = false;
    bool is_subscribed = false;
    std::uint64_t next = 0;  ///< The cursor after the records that were examined.
    Duration next_age{0};    ///< Unless `next` is the end, the age of the last record that was examined.
    std::uint64_t end = 0;
    std::vector<LogRecord> records;
    static const wire::MessageType type;
};

/// Asks a replica for a WriteNotice when it next stores a write of this token.
struct WatchRequest {
    wire::Ref ref;
    TableId table;
    Token token = 0;
    static const wire::MessageType type;
};
struct WatchResponse {
    wire::Ref ref;
    TableId table;
    Token token = 0;
    bool is_subscribed = false;
    static const wire::MessageType type;
};

/// Reports a write, which ends the subscription. Without a table, it ends all of the receiver's subscriptions.
struct WriteNotice {
    TableId table;
    TokenRange tokens;
    bool is_for_watch = false;
    static const wire::MessageType type;
};

}  // namespace ashlar::feed
