// What a seed draws: how many clients, which habits, which faults and how often. Anew for each seed, and none of
// each now and then: a fault that is always there hides what only happens without it.
#pragma once

#include <map>
#include <string>

#include "port/limits.h"
#include "random.h"

namespace ashlar::sim {

/// Bugs planted on purpose, to prove that the checker sees them. Tests only.
enum class Sabotage : std::uint8_t {
    none,
    acknowledge_before_sync,  ///< a sync reports success without having synced
    reuse_counters,           ///< after a crash counters begin where the last clean stop left them
    last_writer_wins,         ///< a join keeps only the second entry
    drop_tombstones,          ///< a write that only removes is acknowledged and forgotten
    forget_requests,          ///< request ids are not kept, so a retry is another write
    forget_hint_early,        ///< a hint counts as acknowledged when it is said
    vote_twice,               ///< a voter for the next epoch says yes to everybody
    forget_tombstones_early,  ///< an engine asks for no permit before a tombstone goes
    skip_bucket,              ///< some entries are left out of the sums replicas compare
    hash_without_context,     ///< the sums say nothing of what an entry has seen
    make_twice,               ///< a write that one node was told to make is made by the next owner, too
    trust_old_copy,           ///< a node goes on from an older copy of its disk, as if it were the newest
    answer_older_term,        ///< a replica answers requests of before its partition changed owners
    switch_unproven,          ///< the next owners are read without a proof that they have it all
    skip_next_owner,          ///< a write does not reach the next owners, and counts as stored there
    release_early,            ///< former owners are let go before all have heard of the next ones
    drop_before_copied,       ///< a node that leaves drops its data before the others have it
    trust_missing_data,       ///< what a node has not been sent yet it takes for absent
    count_next_early,         ///< what the next owners have only been sent counts as stored
    purge_without_next,       ///< tombstones go before the next owners have them
    two_on_one_node,          ///< two replicas of a key are on one node
    fill_unsynced,            ///< data that was copied to a node counts as there before it is synced
    prove_unequal,            ///< partitions with the same owners count as equal whatever their hashes
    wait_for_dead = 25,       ///< who is given up for dead is waited for all the same
    deal_anew,                ///< a node plans by its own settings instead of the ring's
    lose_silently,            ///< the only copies of a table are given up without a word
    cancel_tables,            ///< who cancels a move takes back what was altered meanwhile
    count_returned,           ///< a node that has returned counts for reads before it has its hints
    forget_actors_unproven,   ///< past actors leave contexts without a proof that all owners have their versions
    forget_past_sums,         ///< a counter loses what past actors added
    hire_twice,               ///< a machine is started for each request, whatever its name
    shrink_while_down,        ///< a node that is down does not keep another one from leaving
    forget_request_records,   ///< entries do not remember who wrote what they replaced, so a late duplicate comes back
    keep_old_rights,          ///< a connection that was let in once is not judged again
    inherit_rights,           ///< a new table has the grants of the dropped one of its name
    // Of groups and touches.
    expired_beats_touch = 37,  ///< of two forms of one version a join keeps that which has expired
    touch_told_unstored,       ///< a touch does not reach other replicas, and counts as stored there
    touch_makes_version,       ///< a touch is a put of what was read, as session stores do by themselves
    list_misses_first,         ///< a list begins behind the first key of its range
    list_includes_end,         ///< a list shows the key that its range is to stay below
    list_trusts_digest,        ///< a replica's hash of a list counts without being compared
    skip_slices,               ///< of the slices of a group that differ, only some are fetched
    // Of preference lists, overwrites and machines.
    keep_old_lists = 44,    ///< preference lists are not computed again when a node is replaced
    overwrite_unread = 45,  ///< an overwrite replaces what its coordinator holds, whatever other replicas have
    miss_rack,              ///< a walk stops as soon as it has met enough nodes, whatever their racks
    shift_halves,           ///< after a doubling, the second half of a partition gets the owners of the next one
    forget_machines = 48,   ///< what nodes say of their machines is not heard
    leave_one_of_machine,   ///< of a machine that is to leave only one node does
    // Of serial tables.
    forget_promises = 50,  ///< a promise is given before anything of it is on the disk
    show_unsynced,         ///< a read shows what the owners have not synced yet
    read_without_promise,  ///< an owner says what it holds, and goes on taking lower ballots
    answer_alone,          ///< a leader answers reads without asking whether it still leads
    read_nothing_first,    ///< a new leader takes its own entry for the latest
    show_minority,         ///< what the leader alone holds is shown as it is
    show_majority,         ///< what a majority holds is shown as it is
    write_one_side,        ///< while owners change, a write needs only the former ones
    show_one_side,         ///< while owners change, a value is shown that the next ones lack
    count_gap,             ///< an owner that lacks data counts for reads
    forget_ids,            ///< a repeat is not known by its id
    forget_refusal,        ///< a repeat is refused without a record
    skip_expiry,           ///< each leader judges by its clock whether a value has expired, and writes nothing
    compare_only_new,      ///< owners that a partition has had before count as compared
    trust_earlier_owners,  ///< a node that starts forgets since when keys have had their owners
    forget_repeats,        ///< an owner does not keep how late the repeats were whose records are gone
    forget_purge,          ///< a node that starts forgets up to when tombstones, and their request ids, were purged
    vote_when_wiped,       ///< a node with an empty disk keeps its id and its term
    keep_id_when_wiped,    ///< the same, but it marks its data as missing: that alone does no harm
    reuse_marker,          ///< the markers that a replica receives for a busy key are all alike
    // Of wrong clocks, and of nodes that work only in part.
    not_yet_is_no = 70,    ///< a leader goes on without an owner that will be ready in a moment
    trust_purge_time,      ///< request ids are refused up to the purge time, even if that is ahead of the clock
    clock_stays_ahead,     ///< a node does not follow its clock back by more than the grace period
    forget_distant_ids,    ///< a request id that is days from the node's clock leaves no trace
    one_mark_for_ids,      ///< a key knows only the latest time of the request ids that it has forgotten
    touch_needs_own_disk,  ///< a node whose disk is full drops touches
    // Of the tracking of writes for the Merkle trees.
    skip_first_write,  ///< the first write of each batch is not tracked
    drop_dirty_marks,  ///< a write to a saved bucket leaves that bucket valid
    ignore_overflow,   ///< a write that does not fit into its batch leaves its bucket known
    accept_torn_save,  ///< a start believes a chunk of saved trees that a crash has torn
    save_unsynced,     ///< the saved trees include writes that the engine has not synced
    // Of gossip and purges in large clusters.
    revive_by_old_mark = 100,   ///< a heartbeat mark that was heard before counts as a new heartbeat
    keep_withdrawn_accusation,  ///< an accusation counts after its author has withdrawn it
    leave_out_member,           ///< a survey goes on without a member that is not clear
    clear_in_other_ring,        ///< a member that is clear in another ring counts as clear in the survey's
    // Of consensus, and of the recovery from a lost majority (lost_majority_test.cc).
    decide_other_ballot = 114,  ///< a decision is taken for the value of whichever ballot the node has accepted
    skip_survivor,              ///< a recovery does not ask one of the survivors
    recover_without_leap,       ///< a recovery skips a single epoch
    take_removed_state,         ///< the state of a force-removed node is taken if its epoch is higher
    // Of the report of slow requests.
    disk_counts_as_network = 120,  ///< the coordinator ignores how a replica accounts for its time
    blame_helper,                  ///< the replica that answered a speculative read is blamed for the wait
    show_revoked_keys,             ///< a user who was once shown the keys of a table is shown them for ever
    // Of watches and change feeds (feed_plays_test.cc).
    tolerate_two_gaps = 130,  ///< one complete change log of a partition is taken to be enough
    heal_gap_unverified,      ///< a log with a gap counts again before its node has been compared with the others
    skip_write_back,          ///< a value that one replica holds is delivered without being written to a quorum
    read_former_replicas,     ///< a feed reads a joint partition only at its former replicas
    record_only_when_read,    ///< the next replicas of a partition record writes only once they serve reads
    refill_unrecorded,        ///< a node that is being rebuilt records no writes
    ignore_departed_log,      ///< the log of a member that has left counts as read
    ignore_unseen_members,    ///< members that joined and left between two calls are overlooked
    judge_by_present_ring,    ///< two gaps count only if their nodes share a partition now
    seal_outlives_start,      ///< after a crash, a node continues the logs of its last clean stop
    touch_unrecorded,         ///< a touch is not recorded
    deliver_scanned_value,    ///< a snapshot delivers the values of a scan, which may be uncommitted
    accept_dropped_position,  ///< a position is valid for a later table of the same name
    ignore_mark,              ///< a wait notices only the writes that follow it, and not those since its mark
    wait_outlives_epoch,      ///< a wait goes on after a change of the cluster metadata
    ignore_unread_logs,       ///< a page is caught up however many logs were unreachable
    trust_log_with_gap,       ///< a log with a gap vouches for an unreachable one
    stop_at_unreadable_key,   ///< a cursor does not pass a key that cannot be read
    forget_unreadable_key,    ///< a cursor passes such a key, but is not held there
    // Of outdated disks (outdated_disk_test.cc).
    ignore_watermarks = 170,  ///< a node starts although one of its folders is older than the other
    // Of retries.
    take_retry_for_new = 190,  ///< a retry that a node does not recognise is applied as a new write
    forget_forwarded,          ///< a node does not say that it has forwarded a CRDT operation before
    // Of availability and degraded reads.
    ignore_empty_fallback = 200,  ///< a fallback node that lacks the key does not count for a read
    overwrite_needs_read,         ///< an overwrite fails unless a strict read of its key succeeds
    deny_unknown_key,             ///< a read that no replica has answered says that the key does not exist
    hide_degraded,                ///< a degraded read is not marked
    // Of read errors.
    hide_read_errors = 210,  ///< the node does not hear that reads of its disk have failed
    keep_unreadable_blocks,  ///< a block in a bad sector is never repaired
    // Of bulk loads.
    show_load_late = 220,  ///< loaded entries become visible only after their buckets were hashed again
};

/// What keys look like: it matters where their order decides who owns them.
enum class KeyShape : std::uint8_t {
    plain,      ///< key-7
    scattered,  ///< h-key-7: owners differ
    alike,      ///< one long beginning, so that all have one token
    grouped,    ///< g1/key-7, and g1 itself
};

/// Per million, unless it is named otherwise. 0: never.
struct Swarm {
    // Clients.
    std::uint32_t clients = 4;
    std::uint32_t keys = 20;
    KeyShape key_shape = KeyShape::plain;
    Duration think{10'000};
    std::uint32_t value_bytes = 100;
    std::uint64_t get = 0, put_blind = 0, put_context = 0, put_overwrite = 0, remove = 0, put_if = 0, multi = 0,
                  scan = 0,
                  exists = 0;  ///< weights
    std::uint64_t merge = 0;   ///< weight of operations on values that merge
    std::uint32_t merged_keys = 0;
    std::uint64_t list = 0, touch = 0;  ///< weights
    std::uint32_t groups = 1;           ///< of KeyShape::grouped
    std::uint64_t with_request_id = 0;
    /// As the libraries do: each write has a request id, and goes to the next node if one does not answer soon.
    bool hasty = false;
    std::uint64_t with_ttl = 0;
    std::uint64_t sync_always = 0, sync_interval = 0, sync_never = 0;  ///< weights
    std::uint64_t short_deadline = 0;
    Duration patience = seconds(5);  ///< until any other deadline
    std::uint64_t bad_order = 0;
    // The machine.
    Duration lane_delay_max{2'000};
    Duration turn_delay_max{200};
    std::uint64_t foggy = 0;  ///< look-ups that say needs_disk although memory could tell
    port::Limits limits;
    std::uint64_t load_bytes_least = 1;  ///< A missing range of this size is fetched into a bulk load.
    std::uint64_t lease_block = 1024;
    std::map<std::string, std::string> engine_settings;
    // Faults.
    Duration crash_every{0};  ///< mean; 0: never
    Duration clean_stop_every{0};
    Duration clock_jump_every{0};
    Duration full_disk_every{0};
    std::uint64_t sync_failure = 0;
    std::uint64_t write_failure = 0;
    std::uint64_t read_failure = 0;
    std::uint64_t crash_inside_work = 0;  ///< of crashes, how many cut the power inside a work
    Duration table_change_every{0};

    /// Behind the plain ones come those of values that merge.
    Bytes key(std::uint64_t number) const;
    std::uint32_t all_keys() const { return keys + merged_keys; }
    std::string describe() const;
};

/// `persistent`: the engine survives a restart, so the machine may be stopped.
Swarm draw_swarm(SeededRandom& random, bool persistent);
/// Whether clients have operations depends on the resolver: the draws of the others stay as they are.
void draw_merging(Swarm& swarm, std::uint64_t seed, View resolver);

}  // namespace ashlar::sim
