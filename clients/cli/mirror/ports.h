// The interfaces through which a mirror's logic reaches the two clusters and its own machine.
//
// The command implements these interfaces with real connections, and tests/unit/cli/mirror_model.h with a seeded model.
// Each call is one attempt. The callers decide about retries.
#pragma once

#include <optional>
#include <span>

#include "connection/library.h"
#include "follow/share.h"

namespace ashlar::cli::mirror {

using follow::Share;
using Time = client::Clock::time_point;
using Versions = std::vector<thrift::VersionValue>;

struct Entry : thrift::ScanEntry {
    Entry() = default;
    Entry(const thrift::ScanEntry& entry) : ScanEntry(entry) {}

    std::int64_t removed_us = 0;  ///< The time of the key's latest tombstone, if Table::read() has reported one.
};

using TableState = thrift::MirrorState;

struct Reading {
    std::vector<Entry> entries;  ///< In the order of the keys.
    TableState state;
};

struct Page {
    std::vector<std::string> keys;
    std::vector<std::uint64_t> hashes;  ///< The hash_of() each key's values, if they were asked for.
    std::optional<std::string> next;
};

/// A fencing token that is sent with each write. It lets the target reject the writes of a mirror whose lease has
/// expired, or that was started before the table was promoted.
struct Fence {
    std::int32_t term = 0;
    /// The end of the lease by the target's clock. It is set if the table is a mirror target.
    std::optional<std::int64_t> until_us;
};

/// Gives a key these values, replacing what the context covers.
struct Write : Entry {
    explicit Write(Entry entry) : Entry(std::move(entry)) {}

    /// Only tells a serial table that the key is a copy, as every write does, and leaves its value and write time
    /// alone.
    bool only_marks = false;
    bool only_adds = false;         ///< Adds the elements of a set or a map, and removes nothing.
    bool was_overloaded = false;    ///< An attempt was refused because of a rate limit or an overload.
    Result<Done> outcome = Done{};  ///< ERROR_CONFLICT means that the key must be read again.
};
using Writes = std::span<Write* const>;

/// The source table or the target table. Calls fail if the table's name now refers to a different table.
class Table {
public:
    virtual ~Table() = default;

    /// Reads up to `batch_max` keys from a strict quorum. Without keys, it returns only the state.
    virtual Result<Reading> read(std::span<const std::string> keys) = 0;
    virtual Result<Page> list(const std::optional<std::string>& page, bool with_hashes) = 0;
    /// Sets the outcome of each write that fails. Without a fence, the writes are those of an ordinary client.
    virtual Result<Done> write(Writes writes, const std::optional<Fence>& fence, const std::string& request_id) = 0;
    virtual void try_another_node() = 0;
    /// A counter that rises whenever a call uses a new connection to the table's cluster.
    virtual std::int64_t connections() const = 0;

    std::string name;
    std::string prefix;  ///< Limits list() to the keys that begin with it.
    client::TableKind kind = client::TableKind::unknown;
    std::size_t batch_max = 1;
};

/// Divides items into batches that are small enough for one call to the table.
template <class Item>
std::vector<std::span<Item>> batches_of(std::span<Item> items, const Table& table) {
    std::vector<std::span<Item>> out;
    for (; !items.empty(); items = items.subspan(out.back().size()))
        out.push_back(items.first(std::min(items.size(), table.batch_max)));
    return out;
}

class Feed {
public:
    virtual ~Feed() = default;

    /// Returns the page after a position, or the beginning of a snapshot if there is none.
    virtual Result<thrift::ChangesResponse> next(const std::optional<std::string>& position, std::int32_t wait_ms) = 0;
    virtual bool is_in_share(const std::string& key) const = 0;
    /// Returns the records of the mirrors into the source table.
    virtual Result<std::vector<Entry>> source_records() = 0;
};

/// Stores the records (record.h) of the mirrors that write to the target, as keys of a serial table.
class RecordStore {
public:
    virtual ~RecordStore() = default;

    virtual Result<std::vector<Entry>> read() = 0;
    /// Stores a record if its causal context still equals `expected`, and returns the new context. Returns nothing if
    /// the context differs. Also returns nothing if the call would need a new connection, because the cluster may have
    /// been restored in the meantime and the caller must read the record again. If `protects` is set, the cluster first
    /// marks the table as a mirror target, which closes it to other writers.
    virtual Result<std::optional<std::string>> store(const std::string& key, const std::string& value,
                                                     const std::string& expected, std::int32_t term, bool protects) = 0;
};

struct Status {
    enum class Phase : std::uint8_t { starting, waiting, auditing, snapshot, removing, following, stopped };

    const std::string& problem() const { return retrying.empty() ? delay : retrying; }

    Phase phase = Phase::starting;
    std::string holder;    ///< While waiting, the process that has the lock.
    std::string retrying;  ///< Why the current request is being retried, or empty.
    std::string delay;     ///< Why the last page could not be fetched or applied, or empty.
    /// The recovery point: the target has all writes that the source had acknowledged at this time. In a chain of
    /// mirrors, this refers to the first source.
    std::optional<Time> synced;
    /// In a chain of mirrors, the part of the lag that the earlier mirrors cause. It is empty if that is unknown.
    std::optional<std::int64_t> upstream_lag_us = 0;
    bool is_source_closed = false;  ///< The source has been demoted, and no mirror writes to it.
    bool is_level = false;          ///< The target was fully up to date at the recovery point.
    std::int32_t snapshot_milli = 0, unreachable = 0;
    std::int64_t written = 0, removed = 0, unchanged = 0;  ///< Counts of keys since the process started.
};

/// The process in which the mirror runs.
class Host {
public:
    virtual ~Host() = default;

    virtual Time now() = 0;
    /// Sleeps for about this long, unless it is interrupted.
    virtual void pause(std::int64_t ms) = 0;
    virtual bool is_interrupted() = 0;
    virtual std::string new_request_id() = 0;
    virtual void report(const Status& status) = 0;
    virtual void remark(const std::string& text) = 0;
    /// Durably stores entries whose values are about to be replaced or removed.
    virtual Result<Done> save(std::span<const Entry> entries) = 0;
};

struct Ports {
    Table& source;
    Table& target;
    Feed& feed;
    RecordStore& records;
    Host& host;
};

}  // namespace ashlar::cli::mirror
