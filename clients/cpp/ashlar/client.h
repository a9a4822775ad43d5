// The C++ client library of Ashlar. Link it with `pkg-config ashlar-client` or CMake's `ashlar::client`.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace ashlar::client {

using Time = std::chrono::sys_time<std::chrono::microseconds>;
/// A time to live. Zero means that the value never expires. A duration in a finer unit does not compile.
using Ttl = std::optional<std::chrono::seconds>;

/// One stored value of a key. Concurrent writes leave several, which are called siblings.
struct Version {
    std::string value;
    Time written;  ///< In a serial table, this rises with every change and can serve as a fencing token.
    Time expires;  ///< Time::max() if the value never expires.
};

/// The result of reading a key. Change `value`, and pass the entry to Table::save().
struct Entry {
    std::string key;
    std::optional<std::string> value;  ///< Empty if the key does not exist.
    /// The expiry that save() preserves. Empty for a new key, which gets the table's TTL.
    std::optional<Time> expires;
    std::vector<Version> versions;  ///< The versions that the read returned, oldest first.
    bool exists = false;
    std::string context;  ///< The causal context, which determines what a save replaces.
    std::string origin;   ///< Identifies the store and the table that the context belongs to.
    /// Fallback nodes made up the quorum of the read, so it may have missed an acknowledged write or removal.
    bool degraded = false;
};

/// The base class of the library's exceptions. Their messages contain no keys or values.
struct Error : std::runtime_error {
    /// Without `why`, the reason is the name of the code.
    explicit Error(const std::string& message, int error_code = 0, std::string why = {});
    int code;  ///< The ERROR_* constant of ashlar.thrift, or 0 if no node answered.
    /// A REASON_* constant of ashlar.thrift, or else the name of the code, such as "timed_out". It may be empty if the
    /// code is 0. Decide by the reason, and never by the message.
    std::string reason;
    std::vector<std::string> failed_keys;        ///< Set by calls that take several keys.
    std::map<std::string, std::string> reasons;  ///< The reason for each of the failed keys.
};
/// The request cannot succeed as it is, and nothing was written.
struct Rejected : Error {
    using Error::Error;
};
/// Nothing was written, but the same call may succeed later.
struct Unavailable : Error {
    using Error::Error;
};
/// The write may have been applied, or may still be. Read the key, or in a serial table call Table::settle().
struct OutcomeUnknown : Error {
    using Error::Error;
    std::string key, request_id;
};
/// The key has siblings, and the table has no way to merge them. Set the value of `entry`, and save it.
struct Siblings : Error {
    using Error::Error;
    Entry entry;
};

/// A consistency level. The numbers are those of ashlar.thrift.
enum class Level { table_default, one = 2, two, three, quorum, all, local_one, local_quorum, each_quorum, any };

struct StoreOptions {
    /// A directory from `ashlar cert client`. The default is $ASHLAR_TLS_BUNDLE, or else $ASHLAR_TLS_DIR.
    std::string tls = {};
    std::size_t connections = 64;  ///< How many calls can be in progress; further calls wait.
};

struct TableOptions {
    /// The limit for a whole call including its retries, or for one page or batch.
    std::chrono::milliseconds timeout{2000};
    Level consistency = Level::table_default;
    /// Combines siblings into one value. That value expires when the longest-lived sibling would have.
    std::function<std::string(const std::vector<Version>&)> merge = {};
    bool take_latest = false;  ///< Without `merge`, uses the most recent sibling instead of throwing Siblings.
    /// Whether only replicas count towards a quorum, and no fallback nodes. If unset, the table's setting applies.
    std::optional<bool> owners_only = {};
};

/// A set of keys. An empty field does not restrict it.
struct KeyRange {
    std::string prefix = {};
    std::string from = {}, to = {};  ///< The inclusive lower bound and the exclusive upper bound.
};

struct ScanOptions {
    std::uint64_t limit = 0;  ///< The maximum number of entries, or 0 for all.
    bool reverse = false;
    bool keys_only = false;  ///< The entries have no value.
};

struct IncrementOptions {
    std::optional<std::int64_t> min = {}, max = {};  ///< Inclusive bounds on the result.
    Ttl ttl = {};                                    ///< Applies only if the key is new or has no expiry time.
};

struct IncrementResult {
    bool applied = false;    ///< False if the result would have been out of bounds.
    std::int64_t value = 0;  ///< The new value, or else the unchanged one.
    /// The time until the key expires. It is empty if the key has no expiry time.
    std::optional<std::chrono::milliseconds> expires_in;
};

/// Changes to a counter, a set, a register or a map in a CRDT table, which are applied atomically.
class CrdtOperation {
public:
    /// Directs the following steps to a field of a map, named by its path. An empty path means the value itself.
    void at(std::vector<std::string> path) { path_ = std::move(path); }
    void increment(std::int64_t amount);
    void add(std::string_view element) { begin(2, element); }
    void remove(std::string_view element) { begin(3, element); }
    void assign(std::string_view value) { begin(4, value); }
    void clear() { begin(5); }

    bool is_at_field() const { return !path_.empty(); }
    std::uint64_t steps() const { return count_; }
    std::size_t size() const { return steps_.size(); }
    std::string bytes() const;

private:
    friend class Table;
    void begin(char verb, std::optional<std::string_view> argument = {});

    std::vector<std::string> path_;
    std::string steps_;
    std::uint64_t count_ = 0;
    bool has_sum_ = false;  ///< The last step increments the value itself, and not a field of a map.
};

/// One event of a change feed.
struct Change {
    enum class Kind {
        change,          ///< `entry` is the current state of a key, which may not exist.
        snapshot_begin,  ///< All keys follow. This supersedes a snapshot that has not ended.
        snapshot_end,    ///< A key that was not delivered since snapshot_begin does not exist.
        progress,        ///< Only the position has changed.
    };
    Kind kind = Kind::change;
    Entry entry;
    /// Store this once the event has been processed, and pass it as ChangesOptions::since to resume.
    std::optional<std::string> position;
};

struct ChangesOptions {
    std::optional<std::string> since = {};  ///< Without a position, the feed begins with a snapshot.
    int share = 1, shares = 1;              ///< Splits the keys into `shares` parts, and follows part `share` (from 1).
    bool from_now = false;                  ///< Without a position, skips the first snapshot.
    bool follow = true;                     ///< If false, the feed ends once it has caught up.
    std::stop_token stop = {};              ///< Ends the feed, also while it waits.
};

/// The items of a scan, a watch or a change feed, for use in a range-based for loop. The object is both the range and
/// its input iterator. It fetches the first item when it is constructed, and each further item as it advances. All
/// copies share one position, so if a loop ends early, another loop continues with the next item.
template <class Item>
class Stream {
public:
    using value_type = Item;
    using difference_type = std::ptrdiff_t;

    explicit Stream(std::function<std::optional<Item>()> next) : at_(std::make_shared<Position>()) {
        at_->next = std::move(next);
        at_->advance();
    }
    Stream begin() const {
        if (at_->is_delivered) at_->advance();
        Stream out = *this;
        out.delivers_ = true;
        return out;
    }
    std::default_sentinel_t end() const { return {}; }
    bool operator==(std::default_sentinel_t) const { return !at_->item; }
    Item& operator*() const {
        at_->is_delivered = at_->is_delivered || delivers_;
        return *at_->item;
    }
    void operator++(int) { at_->advance(); }
    Stream& operator++() {
        at_->advance();
        return *this;
    }

private:
    struct Position {
        void advance() {
            item = next();
            is_delivered = false;
        }
        std::function<std::optional<Item>()> next;
        std::optional<Item> item;
        bool is_delivered = false;  ///< A loop has seen `item`.
    };

    std::shared_ptr<Position> at_;
    bool delivers_ = false;  ///< Set on copies from begin(). Dereferencing such a copy sets `is_delivered`.
};

using Scan = Stream<Entry>;

class Pool;

/// A handle on one table. It is cheap to create and copy, and any number of threads can use it at once.
class Table {
public:
    /// Returns an entry even for a missing key. `touch` extends a value's TTL to at least that duration.
    Entry get(const std::string& key, Ttl touch = {}) const;
    /// Replaces the current value. Like remove() and their batches, it works even if the key cannot be read.
    void put(const std::string& key, const std::string& value, Ttl ttl = {}) const;
    /// Stores `entry.value` in place of the versions that were read. A serial table rejects this if the key has changed
    /// since the read.
    void save(Entry& entry, Ttl ttl = {}) const;
    /// Saves only if the key has not changed since the read. This is atomic only in a serial table.
    [[nodiscard]] bool save_if_unchanged(Entry& entry, Ttl ttl = {}) const;
    /// Reads the key and saves what `change` returns. In a serial table, it starts again after a conflict.
    /// `change` may use the store. The time that it takes counts towards the timeout.
    Entry update(const std::string& key, const std::function<std::string(std::optional<std::string>)>& change,
                 Ttl ttl = {}) const;
    /// Given a key, removes its current value. Given an entry, removes only the versions that were read. Returns
    /// whether there was a value to remove.
    bool remove(const std::string& key) const;
    bool remove(Entry& entry) const;

    /// Batches can have any size, and are not atomic: see Error::failed_keys.
    std::vector<Entry> get_many(const std::vector<std::string>& keys) const;
    void put_many(const std::map<std::string, std::string>& items, Ttl ttl = {}) const;
    std::size_t remove_many(const std::vector<std::string>& keys) const;
    Scan scan(const KeyRange& range = {}, const ScanOptions& options = {}) const;

    /// Watches a key. The stream yields the key's present state and then each new state, until a stop is requested.
    ///
    /// watch(), watch_group() and changes() each open a connection of their own, and retry without limit while nodes
    /// are unavailable. They never throw Siblings: if the table cannot merge a key's siblings, the entry has `exists`
    /// and `versions` set, but no `value`.
    Stream<Entry> watch(const std::string& key, std::stop_token stop = {}) const;
    /// Watches the keys that have this prefix, which must lie within one key group. The first item lists all of these
    /// keys, and each later item lists the keys that were changed or removed.
    Stream<std::vector<Entry>> watch_group(const std::string& prefix, std::stop_token stop = {}) const;
    /// Follows the table's change feed, which `ashlar table alter TABLE --changes 24h` switches on.
    Stream<Change> changes(const ChangesOptions& options = {}) const;

    /// Changes a CRDT. An unknown outcome is not retried. An increment of a counter returns the new sum, unless the
    /// user may not read the table. If the increment was stored but its sum is unavailable, the call throws
    /// an OutcomeUnknown that says so, and must not be repeated.
    std::optional<std::int64_t> apply(const std::string& key, const CrdtOperation& operation) const;

    /// Serial tables only. Stores the value unless the key exists, in which case it returns nothing.
    [[nodiscard]] std::optional<Entry> create(const std::string& key, const std::string& value, Ttl ttl = {}) const;
    /// Serial tables only. Returns the new value, or nothing if that would be out of bounds.
    std::optional<std::int64_t> increment(const std::string& key, std::int64_t amount = 1,
                                          const IncrementOptions& options = {}) const;
    /// Serial tables only. Like increment(), but also reports a value that was left unchanged, and when the key
    /// expires.
    [[nodiscard]] IncrementResult try_increment(const std::string& key, std::int64_t amount = 1,
                                                const IncrementOptions& options = {}) const;
    /// Serial tables only. Returns whether the write was applied; if it was not, it never will be.
    [[nodiscard]] bool settle(const OutcomeUnknown& write) const;

private:
    friend class Store;
    friend class Call;
    Table() = default;

    std::shared_ptr<Pool> pool_;
    std::string name_;
    TableOptions options_;
};

/// The connections to one cluster, which open on first use. Create one store, and share it between all threads.
class Store {
public:
    /// `nodes` is a comma-separated list of host:port. The default is $ASHLAR_ENDPOINTS, or else 127.0.0.1:7311.
    /// Each address of a host name is a node of its own.
    explicit Store(const std::string& nodes = {}, const StoreOptions& options = {});
    Table table(std::string name, TableOptions options = {}) const;
    /// Throws unless a node responds.
    void ping(std::chrono::milliseconds timeout = TableOptions().timeout) const;

private:
    std::shared_ptr<Pool> pool_;
};

}  // namespace ashlar::client
