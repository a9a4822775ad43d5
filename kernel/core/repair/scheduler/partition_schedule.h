// The schedule of anti-entropy: which partitions this node compares with other replicas, when each was last verified in
// sync, and which are due next.
//
// Partitions are compared in groups (partition_groups.h), in all tables at once. A partition that differs, has
// tombstones to purge or needs a priority repair is *set apart*, which means that it is scheduled and compared on its
// own until a comparison of its group covers it again. The size of the schedule therefore depends on the changes, not
// on the number of tables.
//
// Priority repairs go first, in rotation, followed by whatever was verified longest ago. Everything is due again after
// an interval, even after a failure, so that a replica that is down costs no more than a healthy one. A priority repair
// that failed because a replica was down is retried when that replica returns. After any other failure it is retried
// with a backoff from seconds to minutes. Finding due comparisons scans the whole schedule, so each search collects
// many. Event loop only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "port/turn.h"
#include "repair/repair_request.h"
#include "repair/scheduler/partition_groups.h"
#include "repair/session/group_cells.h"

namespace ashlar::repair {

/// When this node received the first request of a comparison that another replica started.
struct Asked {
    WallTime round{0};  ///< That replica's clock when the comparison began, which identifies the comparison.
    Instant at{0};
};

/// The scheduling state of a group of partitions, or of a partition that is compared on its own.
struct Comparison {
    std::vector<NodeId> owners;  ///< In preference order.
    /// Every replica has everything that any replica held at this time. Until the first successful comparison, it is
    /// the time at which this node started.
    Instant equal_at{0};
    bool proven = false;
    Epoch proven_in;  ///< The latest epoch for which the replicas were verified in sync.
    bool prioritised = false;
    bool running = false;
    Instant not_before{0};
    /// The number of consecutive failures, not counting those caused by a replica that was down.
    std::uint32_t failures = 0;
    /// When a comparison last ended, or at first when this node became a replica. If this is long ago, this node takes
    /// over the comparisons. Another replica's failed comparison counts only if some replica was down.
    Instant led_at{0};
    Instant prioritised_at{0};  ///< When priority was last requested.
};

/// A partition of a table that is compared by itself.
struct PartitionState : Comparison {
    TokenRange tokens;
    std::uint32_t group = PartitionGroups::none;
    std::uint32_t number = 0;              ///< The partition's index in PartitionGroup::partitions.
    bool differs = false;                  ///< The group's comparison found a difference, so this is due at once.
    std::uint32_t keys = 0;                ///< The highest key count that a replica reported in that comparison.
    bool has_permit = false;               ///< The partition's hashes depend on a tombstone purge cutoff.
    std::map<NodeId, Asked> asked;         ///< Other replicas' comparisons whose results have not arrived yet.
    std::uint64_t waiting_tombstones = 0;  ///< The tombstones that await purging, as of the last comparison.
    std::vector<NodeId> waiting_for;       ///< Nodes whose absence, hints or leftover entries delay the purge.
};

struct GroupState : Comparison {
    PartitionGroup of;
    /// The repair job that is verifying this group's partitions one by one. Once it has verified all of them, the group
    /// counts as in sync as of `job_began`.
    std::uint64_t job = 0;
    Instant job_began{0};
    std::size_t job_proven = 0;
};

class PartitionSchedule {
public:
    /// The shortest time between two priority comparisons.
    static constexpr Duration priority_pause = seconds(1);
    using Place = std::pair<TableId, Token>;  ///< A table and the first token of a partition.
    /// The next thing to compare: a group, or a partition that is compared on its own.
    struct Next {
        std::uint32_t group = PartitionGroups::none;
        Place place;
        bool is_group() const { return group != PartitionGroups::none; }
        bool operator==(const Next&) const = default;
    };
    /// Decides whether this node may begin a comparison now.
    using Begins = std::function<bool(const Comparison&)>;

    /// Adopts the partition groups of a new epoch, and keeps the scheduling state of existing partitions.
    void follow(PartitionGroups groups, Instant now);

    const PartitionGroups& map() const { return map_; }
    std::vector<GroupState>& groups() { return groups_; }
    const std::vector<GroupState>& groups() const { return groups_; }
    std::vector<TokenRange> tokens_of(const PartitionGroup& group) const;
    /// Returns the group of the partition that holds a token, or PartitionGroups::none if this node does not hold it.
    std::uint32_t group_of(TableId table, Token token) const;
    bool is_held(TableId table, Token token) const { return group_of(table, token) != PartitionGroups::none; }
    /// Records that a comparison which started at `began` has verified a group in this epoch. The partitions in
    /// `left_out` were not verified, and are compared on their own from now on.
    void proven(std::uint32_t group, Instant began, Epoch epoch, const GroupCells& left_out, Instant now);
    /// Records that some replica has run a comparison of the group, so that this node need not take over. This also
    /// applies to the group's partitions that are compared on their own.
    void led(std::uint32_t group, Instant now);
    /// Schedules these partitions to be compared on their own, instead of with their group.
    void set_apart(std::uint32_t group, const GroupCells& cells, bool differ);

    /// Returns the state of a partition that is compared on its own, or nullptr if it is compared with its group.
    PartitionState* find(TableId table, const TokenRange& tokens);
    PartitionState* find(const Place& place);
    /// Schedules a partition to be compared on its own, and returns its state. Returns nullptr if this node holds no
    /// partition that begins at `place`.
    PartitionState* set_apart(const Place& place);
    /// Returns the state of any partition that this node holds, whether it is compared on its own or with its group.
    std::optional<PartitionState> state_of(const Place& place) const;

    /// Schedules a priority repair of each of the table's partitions that overlap these tokens. With table ID 0, it
    /// prioritises the overlapping groups and individually compared partitions of all tables.
    void prioritise(TableId table, const TokenRange& tokens, Instant now);
    static void prioritise(Comparison& state, Instant now);
    static void equal(Comparison& state, Instant at);
    /// Records that a comparison started by this node has failed. `is_transient` means that the cause may disappear
    /// without notice. A priority repair is then retried after `first_pause`, which doubles with each further failure.
    static void failed(Comparison& state, Instant now, Duration interval, bool is_transient, Duration first_pause);
    /// Lets the priority repairs that were waiting for these nodes run again, because the nodes are responding.
    void returned(const std::set<NodeId>& nodes, Instant now);
    /// Whether a priority repair could run now.
    bool has_priority_work(Instant now) const;

    /// Returns the group or partition to compare now, if any is due.
    std::optional<Next> next(Instant now, Duration interval, bool prioritised_only, const Begins& begins);
    /// Discards the cached list of due comparisons. Call it when other comparisons may have become due earlier.
    void changed() { agenda_.clear(); }
    /// Returns other partitions of the same table and group that are due now and small enough to be compared together
    /// with `first`. `keys` estimates the number of keys in a partition.
    std::vector<Place> alike(const Place& first, Instant now, Duration interval,
                             const std::function<std::uint64_t(const PartitionState&)>& keys) const;
    /// Fills in the convergence statistics of each table.
    void report_convergence(Convergence& out, Instant now) const;
    Duration oldest(Instant now) const;
    /// Returns the time up to which all data on this node is verified to be on the other replicas too, if there is one.
    std::optional<Instant> in_sync_at(Instant now) const;
    const std::map<Place, PartitionState>& apart() const { return apart_; }

private:
    using Wanted = std::function<bool(const Comparison&, bool differs)>;
    void look(const Wanted& wanted);
    void inherit(GroupState& group, const PartitionSchedule& before, Instant now) const;
    PartitionState made_of(std::uint32_t group, std::uint32_t partition) const;
    std::uint32_t number_of(std::uint32_t group, std::uint32_t partition) const;

    PartitionGroups map_;
    std::vector<GroupState> groups_;  ///< Parallel to map_.groups.
    std::map<Place, PartitionState> apart_;
    std::vector<Next> agenda_;  ///< The due comparisons that the last search found. The last element is next.
};

}  // namespace ashlar::repair
