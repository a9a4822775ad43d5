// The record in which a mirror keeps its lock and its progress: a JSON value in a serial table of the target. The
// target's nodes read it too, for the lag metric (server/mirrors/table_lag.h).
#pragma once

#include "mirror/difference.h"
#include "mirror/link.h"

namespace ashlar::cli::mirror {

/// The latest time that a record can hold.
inline constexpr std::int64_t end_of_time_us = std::int64_t{1} << 52;

/// How far a share (a token range) has been mirrored. If a share is split, each new share inherits this progress.
struct Progress {
    std::optional<std::string> position;
    std::int64_t started_us = 0;        ///< When the first snapshot began, by the target's clock.
    std::int64_t synced_us = 0;         ///< The last recovery point by the target's clock, or 0.
    std::int64_t source_synced_us = 0;  ///< The last recovery point by the source's clock.
    std::int64_t lag_us = 0;            ///< The age of the recovery point when the record was stored.
    bool is_incomplete = false;         ///< The target may have lost data since the recovery point.
    bool needs_copy = false;            ///< A new snapshot is due once the feed has caught up.
    bool has_expiries = false;          ///< A value with a TTL has been seen.
    bool may_replace = false;  ///< Because of --force, the first snapshot may overwrite the target without an audit.
    /// How many times the source's cluster had recovered from a lost majority of its nodes when the source was last
    /// audited for lost data. A higher count at the source calls for a new audit.
    std::optional<std::int32_t> recoveries;
    std::int32_t lost_nodes = 0;  ///< How many nodes the target had lost (force-removed or replaced) when last read.
    bool is_forked = false;       ///< No snapshot has been completed since the failover (Record::fork).
    bool is_repairing = false;    ///< The present snapshot was begun because the target may be damaged.
    bool awaits_recovery_point = false;  ///< The recovery point has not advanced since the last snapshot ended.
    std::string other_settings;  ///< How the target's settings differed from the source's when they were last read.

    // If the source is itself the target of another mirror, the mirrors form a chain (see upstream.h). The members
    // above describe only this mirror, and those below describe the earlier part of the chain.
    /// If the source is itself a mirror target, its term, which is a number that changes with each promotion.
    std::optional<std::int32_t> upstream_term;
    std::int64_t upstream_lag_us = 0;  ///< The lag that the earlier mirrors of the chain add.
    bool is_upstream_unknown = false;  ///< The lag of the earlier mirrors of the chain is not known.
    /// Set if the source takes no more writes, because it was demoted and no mirror writes to it yet. The value is the
    /// source's term at that time.
    std::optional<std::int32_t> closed_term;
};

/// A stop is a mirror's refusal to continue until an operator has decided about possible data loss.
struct Stop {
    std::string reason;          ///< Empty if the mirror has not stopped.
    std::string id;              ///< The argument for --accept-loss, which is valid for one attempt.
    bool has_lost_data = false;  ///< There is evidence that the source has lost data.
    bool offers_merge = false;   ///< A second --copy-back would add the missing elements of sets and maps.
    std::int64_t lost_keys = 0;  ///< How many keys were missing when that evidence was found.
    /// The loss that was reported to the operator. --accept-loss accepts no more than this. `counts` has the number of
    /// keys for each Kind, and `recoveries` says how often the source had recovered from a lost majority.
    std::vector<std::int64_t> counts;
    std::int32_t recoveries = 0;
};

struct Record {
    /// Returns a key such as "carts/3/8".
    std::string key() const { return table + "/" + share.text(); }
    std::string text() const;
    /// Whether the target has been promoted since the record was written.
    bool is_void(const TableState& target_state) const { return term != target_state.term; }

    std::string table;  ///< The name of the target.
    Share share;
    std::string source, target;         ///< Each combines the ID of a cluster with the ID of a table.
    std::vector<std::string> upstream;  ///< In a chain of mirrors, the tables that precede the source.
    std::int32_t term = 0;
    bool is_forced = false;    ///< The mirror began with --force. Shares that start later inherit this.
    std::optional<Fork> fork;  ///< Set if the mirror began after a failover between its tables.

    std::string holder;           ///< The process that has the lock, or empty.
    std::int64_t lease_ms = 0;    ///< The holder rewrites the record several times within this interval.
    std::int64_t generation = 0;  ///< Rises whenever a process takes a lock on the table. Version 0.11.0 leaves it 0.
    std::int64_t sequence = 0;    ///< Counts the writes of this record within one generation.
    Progress progress;
    Stop stop;

    std::string context;  ///< The causal context of the stored record, or empty if there is none.
};

/// Whether a mirror that started later has taken over all keys of this record.
bool is_superseded(const Record& record, const std::vector<Record>& records);
/// Whether the record or the source's state shows that the source has lost data since it was last audited.
bool has_lost_data(const Record& record, const TableState& source);
/// Returns what the record says about the common past of the two tables.
Baseline baseline_of(const Record& record, const Link& link);

/// Fails if any record is damaged.
Result<std::vector<Record>> parse_records(const std::vector<Entry>& entries);
/// Returns the records of all mirrors into the target, including those from before its last promotion.
Result<std::vector<Record>> read_records(Link& link);
Result<std::vector<Record>> read_records(Link& link, Side side, RecordStore& store);
/// Returns the age of the table's recovery point, or nothing if some keys have none.
std::optional<std::int64_t> lag_us_of(const std::vector<Record>& records, const TableState& target);
/// Fails if the records show that the target mirrors another source, or has since been dropped and recreated.
Result<Done> check_same_link(const std::vector<Record>& records, const Record& own, const TableState& target);

}  // namespace ashlar::cli::mirror
