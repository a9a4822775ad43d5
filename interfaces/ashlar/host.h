// All that a plugin may use of the system. It opens no file, reads no clock, starts no thread and has no source of
// random numbers of its own. The host outlives every plugin.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <string>

#include "ashlar/disk.h"
#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar {

enum class LogLevel : std::uint8_t { debug, info, warn, error };

/// What a log line is about, for operators who select lines by it: {"peer", "shop-2"}.
struct LogField {
    View name;  ///< snake_case
    View value;
};

/// The operator's log. Any thread. One line, no secrets, no key or value bytes.
class Log {
public:
    virtual ~Log() = default;
    virtual void write(LogLevel level, View line) noexcept = 0;
    /// The line says the same without its fields: a log that has no place for them leaves them out.
    virtual void write_fields(LogLevel level, View line, std::initializer_list<LogField> fields) noexcept {
        (void)fields;
        write(level, line);
    }
};

/// Counters and gauges for `ashlar status --counters` and /metrics. Getting one may allocate: ask once, at creation, and
/// keep the reference, which lives as long as the host. Counting is safe on any thread.
class Meter {
public:
    struct Counter {
        std::atomic<std::int64_t> value{0};
        void add(std::int64_t n = 1) { value.fetch_add(n, std::memory_order_relaxed); }
        void set(std::int64_t n) { value.store(n, std::memory_order_relaxed); }
    };
    virtual ~Meter() = default;
    /// By its name in status, which is snake_case with the unit last: "flushed_bytes". The same name gives the same
    /// counter. Unless it is described, /metrics has it as ashlar_plugin_value{name="..."}.
    virtual Counter& counter(View name) noexcept = 0;

    // Modules that were built for earlier contracts end above: add only at the end.

    /// Gives a counter, or a figure in EngineStats::facts, a Prometheus metric of its own. The first description counts.
    /// `metric` begins with "ashlar_", ends in "_total" if it only grows, and may have labels:
    /// ashlar_lsm_tables{level="2"}. Empty: /metrics leaves it out. `formerly`: an earlier name, under which status
    /// shows it too; or empty.
    virtual void describe(View name, View metric, View help, View formerly) noexcept {
        (void)name, (void)metric, (void)help, (void)formerly;
    }

    /// A counter with its description. Without `name`, status shows it as `metric` without "ashlar_" and "_total".
    Counter& metric(View metric, View help, View name = {}, View formerly = {}) noexcept {
        std::string in_status(name.empty() ? metric : name);
        if (name.empty()) {
            const std::size_t end = std::min(in_status.find('{'), in_status.size());
            if (metric.substr(0, end).ends_with("_total")) in_status.erase(end - 6, 6);
            if (in_status.starts_with("ashlar_")) in_status.erase(0, 7);
        }
        describe(in_status, metric, help, formerly);
        return counter(in_status);
    }
    /// A counter that /metrics leaves out, since other metrics say the same.
    Counter& status_only(View name) noexcept { return metric({}, {}, name); }
};

/// Seeded random numbers. Event loop only. Draw with next() and take remainders: the distributions of <random>
/// differ between compilers.
class Random {
public:
    virtual ~Random() = default;
    virtual std::uint64_t next() noexcept = 0;
};

/// What may be purged from an entry when an engine rewrites it.
struct Keep {
    WallTime now;               ///< versions that expired before this become tombstones
    WallTime forget_before{0};  ///< tombstones written before this may be purged (0: none may)
};

/// Lets an engine merge entries without knowing a resolver: the host sends each table to its own. Pure and
/// deterministic; any thread.
class Joiner {
public:
    virtual ~Joiner() = default;
    /// The join of two entries of one table (ConflictResolver::join). Fails only on malformed entries.
    virtual Result<Bytes> join(TableId table, View a, View b) const noexcept = 0;
    /// The entry as it should be kept: expired versions turned to tombstones; an empty result means the
    /// whole entry may be purged. Ask only where no older run, memtable or snapshot can hold the key
    /// if keep.forget_before is set.
    virtual Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept = 0;
};

class Host {
public:
    virtual Log& log() noexcept = 0;
    virtual Meter& meter() noexcept = 0;
    virtual Random& random() noexcept = 0;
    /// Only a storage engine has one: its own directory. Others get a disk that refuses every call.
    virtual Disk& disk() noexcept = 0;
    virtual const Joiner& joiner() noexcept = 0;

protected:
    ~Host() = default;
};

}  // namespace ashlar
