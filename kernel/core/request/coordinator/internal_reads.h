// The interfaces between the change feed (feed/) and the request coordinator (request/). Event loop only.
#pragma once

#include <optional>
#include <span>

#include "port/turn.h"
#include "tables/catalogue.h"

namespace ashlar::tables {

/// A place in the order of a scan. Without a key, it lies before all keys of its token.
struct ScanPlace {
    Token token = 0;
    Bytes key;
    bool operator==(const ScanPlace&) const = default;
};

/// Receives the results of FeedReads, possibly before the call that asked for them has returned. It must not begin
/// another read from within these methods.
class FeedListener {
public:
    /// The time by which a read decides whether a value has expired.
    virtual WallTime expiry_time(const Now& now) const = 0;
    virtual void found(port::Ticket ticket, const port::ReplyItem& item) = 0;
    /// `next` is where the listing continues, unless it has reached the end of the table.
    virtual void listed(port::Ticket ticket, std::span<const ScanPlace> keys, std::optional<ScanPlace> next) = 0;
    virtual void failed(port::Ticket ticket, const Error& error) = 0;

protected:
    ~FeedListener() = default;
};

/// Reads from a strict quorum on behalf of a follower whose permissions have been checked.
class FeedReads {
public:
    struct Read {
        FeedListener& listener;
        port::Ticket ticket;
        ServedTable& table;
        Level level;
        Instant deadline;
    };
    /// Returns a state of the key that a quorum holds, and that one failure therefore cannot undo. While the key's
    /// partition has both its former and its next replicas, a quorum of each is read.
    virtual void read_key(const port::Turn& turn, const Read& read, View key) = 0;
    /// Lists the keys after `from`, including those that seem to be removed.
    virtual void list_keys(const port::Turn& turn, const Read& read, const ScanPlace& from, std::uint32_t limit) = 0;

protected:
    ~FeedReads() = default;
};

/// Serves the calls that may wait for a write, once the coordinator has admitted them.
class WaitingCalls {
public:
    virtual void serve(const port::Turn& turn, ServedTable& table, const port::Request& request) = 0;

protected:
    ~WaitingCalls() = default;
};

/// Is told of every batch that the storage engine has accepted, while `is_active` is set.
class WriteObserver {
public:
    virtual void written(std::span<const Write> batch) = 0;
    bool is_active = false;

protected:
    ~WriteObserver() = default;
};

}  // namespace ashlar::tables
