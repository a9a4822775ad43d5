// The schedule of anti-entropy: what this node compares with other owners, when it was last proven equal, and what is
// next. Pure.
//
// Partitions are compared in groups (partition_groups.h), in all tables at once. One that differs, has tombstones to
// purge or a priority repair is set apart: it has an entry, and rounds, of its own until its group was proven equal
// with it. So the entries follow what changes, not the number of tables.
//
// Priority repairs go first, in turn, then what has the oldest proof. Everything is due again after an interval. What
// could not be proven also waits for an interval, so that an owner that is down costs no more than a healthy one. A
// priority repair waits only for an owner that is down, until it is back. After any other failure it is tried again in
// seconds, then in minutes. A search for what is due visits all, so it collects many at once. Loop only.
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

/// The first request that this node got from a round of another owner.
struct Asked {
    WallTime round{0};  ///< that owner's clock when the round began, which identifies the round
    Instant at{0};
};

/// What is known of anything that is compared as a whole.
struct Comparison {
    std::vector<NodeId> owners;  ///< in preference order
    /// All owners hold all that any of them held then. Before the first proof: when this node started.
    Instant equal_at{0};
    bool proven = false;
    Epoch proven_in;  ///< the latest term (tables/epoch_fence.h) in which it was proven
    bool prioritised = false;
    bool running = false;
    Instant not_before{0};
    std::uint32_t failures = 0;  ///< in a row, without those caused by an owner that was down
    /// When a comparison last ended that this node led, or that another owner led well; at first, when it became owned.
    Instant led_at{0};
    Instant prioritised_at{0};  ///< the last request for priority
};

/// A partition of a table that is compared by itself.
struct PartitionState : Comparison {
    TokenRange tokens;
    std::uint32_t group = PartitionGroups::none;
    std::uint32_t number = 0;              ///< in PartitionGroup::partitions
    bool differs = false;                  ///< as its group found: due at once
    std::uint32_t keys = 0;                ///< about as many it had then, at the owner with most
    bool has_permit = false;               ///< to purge tombstones: its hashes are made with that
    std::map<NodeId, Asked> asked;         ///< rounds of other owners whose end was not reported yet
    std::uint64_t waiting_tombstones = 0;  ///< as of the last round, led by any owner
    std::vector<NodeId> waiting_for;       ///< nodes whose absence, hints or leftover entries delay the purge
};

struct GroupState : Comparison {
    PartitionGroup of;
    /// A repair job compares partition by partition. When it has proven all of them, the group is as young.
    std::uint64_t job = 0;
    Instant job_began{0};
    std::size_t job_proven = 0;
};

class PartitionSchedule {
public:
    /// The shortest time between two priority comparisons.
    static constexpr Duration priority_pause = seconds(1);
    using Place = std::pair<TableId, Token>;  ///< a partition is identified by its first token
    /// What to compare: a group, or a partition that was set apart.
    struct Next {
        std::uint32_t group = PartitionGroups::none;
        Place place;
        bool is_group() const { return group != PartitionGroups::none; }
        bool operator==(const Next&) const = default;
    };
    /// Whether this node begins a comparison at present.
    using Begins = std::function<bool(const Comparison&)>;

    /// Follows a new epoch. What is known of the same tokens is kept.
    void follow(PartitionGroups groups, Instant now);

    const PartitionGroups& map() const { return map_; }
    std::vector<GroupState>& groups() { return groups_; }
    const std::vector<GroupState>& groups() const { return groups_; }
    std::vector<TokenRange> tokens_of(const PartitionGroup& group) const;
    /// The group of the partition that holds a token; none: this node does not hold it.
    std::uint32_t group_of(TableId table, Token token) const;
    bool is_held(TableId table, Token token) const { return group_of(table, token) != PartitionGroups::none; }
    /// An exchange that began then has proven a group equal in this epoch, without some partitions: these stay apart.
    void proven(std::uint32_t group, Instant began, Epoch epoch, const GroupCells& left_out, Instant now);
    /// An owner looks after a group, and after what is apart of it.
    void led(std::uint32_t group, Instant now);
    /// These have rounds of their own from now on.
    void set_apart(std::uint32_t group, const GroupCells& cells, bool differ);

    /// A partition that was set apart; nullptr: it is compared with its group.
    PartitionState* find(TableId table, const TokenRange& tokens);
    PartitionState* find(const Place& place);
    /// Gives it an entry if it has none; nullptr: this node does not hold it, or it begins elsewhere.
    PartitionState* set_apart(const Place& place);
    /// What is known of any partition that this node holds.
    std::optional<PartitionState> state_of(const Place& place) const;

    /// Sets apart what holds any of these tokens. Table {0}: the groups that do, and what is apart.
    void prioritise(TableId table, const TokenRange& tokens, Instant now);
    static void prioritise(Comparison& age, Instant now);
    static void equal(Comparison& age, Instant at);
    /// A comparison that began here proved nothing. `passes`: the obstacle may be gone soon, and nobody will report
    /// that. Then a priority repair is tried again after `first_pause`, and after twice as long each time it fails
    /// again.
    static void failed(Comparison& age, Instant now, Duration interval, bool passes, Duration first_pause);
    /// These nodes are up, or answer, again: no priority repair waits for them any more.
    void returned(const std::set<NodeId>& nodes, Instant now);
    /// Whether a priority repair could run now.
    bool has_priority_work(Instant now) const;

    /// What to compare now.
    std::optional<Next> next(Instant now, Duration interval, bool prioritised_only, const Begins& begins);
    /// Something may be due earlier than the last search found.
    void changed() { agenda_.clear(); }
    /// Other partitions of the same table and group that are due now, and small enough for one round with `first`: with
    /// a hundred tables there are many such. `keys`: of a partition.
    std::vector<Place> alike(const Place& first, Instant now, Duration interval,
                             const std::function<std::uint64_t(const PartitionState&)>& keys) const;
    /// Fills in the numbers of the tables.
    void tell(Convergence& out, Instant now) const;
    Duration oldest(Instant now) const;
    /// Returns a time at which all replicas held everything that this node held, unless some have never been compared.
    std::optional<Instant> in_sync_at(Instant now) const;
    const std::map<Place, PartitionState>& apart() const { return apart_; }

private:
    using Wanted = std::function<bool(const Comparison&, bool differs)>;
    void look(const Wanted& wanted);
    void inherit(GroupState& group, const PartitionSchedule& before, Instant now) const;
    PartitionState made_of(std::uint32_t group, std::uint32_t partition) const;
    std::uint32_t number_of(std::uint32_t group, std::uint32_t partition) const;

    PartitionGroups map_;
    std::vector<GroupState> groups_;  ///< as map_.groups
    std::map<Place, PartitionState> apart_;
    std::vector<Next> agenda_;  ///< found by the last search; the last one is next
};

}  // namespace ashlar::repair
