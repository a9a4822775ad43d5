// The components of a node. This header is private to the files that implement Node:
//
// components.cc  connects the components                timers.cc  runs those that are due
// messages.cc    routes each event to its component     node.cc    steps, shutdown and status
// modules.cc     attaches modules
#pragma once

#include <array>

#include "balance/ring_mover.h"
#include "consensus/roster_cluster_view.h"
#include "handoff/awaited_hints.h"
#include "node/address_book.h"
#include "node/clock_watch.h"
#include "node/entry_joiner.h"
#include "node/node.h"
#include "node/older_copy.h"
#include "node/peer_health.h"
#include "node/proven_names.h"
#include "node/quarantine.h"
#include "node/saved_hash_trees.h"
#include "node/watermark_writer.h"
#include "port/works.h"
#include "repair/bad_block_repair.h"
#include "repair/engine_maintenance.h"
#include "repair/hash_tree/tree_saver.h"
#include "repair/hash_tree/write_tracking_engine.h"
#include "repair/leftovers.h"
#include "repair/scheduled_scrub.h"
#include "repair/scheduler/anti_entropy.h"
#include "request/admin/table_changes.h"
#include "request/coordinator/coordinator.h"
#include "request/replica/replica_server.h"
#include "tables/entry_check.h"
#include "tables/missing_ranges.h"
#include "tables/past_actors.h"

namespace ashlar::node {

struct Node::Components {
    explicit Components(Parts given);

    request::SettingChanges::Propose propose();
    // Lets the modules save their files at shutdown (Module::seal), one at a time and beginning at index `first`, and
    // then calls `then`. Defined in modules.cc.
    void seal_modules(const port::Turn& turn, std::size_t first, Module::Then then);
    std::string problem_of_modules() const;
    // Defined in messages.cc.
    void handle(const port::Turn& turn, const port::Event& event);
    void hear(const port::Turn& turn, const port::Heard& heard);
    void administer(const port::Turn& turn, const port::AdminRequest& request);
    // Defined in timers.cc.
    void pump(const port::Turn& turn);
    void set_alarm(const port::Turn& turn);
    void publish_load();
    void pace_background_work(Instant now);
    void publish_utilisation(Instant now, const port::BusyMeasured& busy);
    std::vector<wire::KeptHints> kept_hints() const;
    bool can_deliver_hints() const;
    bool may_leave_hints();
    bool lacks_only_incoming();
    void check_disk(const port::Turn& turn);
    void note_disk(const EngineStats& stats);
    void check_ledger(const port::Turn& turn);
    // Defined in node.cc.
    WallTime read_clock(const Now& now);
    void close(const port::Turn& turn);
    void stop(const port::Turn& turn);
    void note_stop(const port::Turn& turn, bool is_clean);

    Parts parts;
    repair::HashTrees forest;
    repair::WriteTrackingEngine engine;  ///< Wraps `parts.engine` to keep the Merkle trees up to date.
    port::Works works;
    ledger::Changes changes;
    access::Guard guard;
    request::DotCounters dots;
    tables::MissingRanges missing;
    ring::Replicators replicators;
    tables::ListPreparation list_preparation{replicators, works};
    member::Members members;
    AddressBook addresses;
    ProvenNames proven_names;
    Quarantine quarantine;
    OlderCopy older_copy;
    PeerHealth health;
    consensus::RosterClusterView cluster_view;
    tables::Catalogue catalogue;
    handoff::Hints hints;
    handoff::AwaitedHints awaited_hints;
    tables::EpochFence fence;
    tables::GroupCommit commits;
    tables::HybridClock stamps;
    tables::EntryCheck entries;
    tables::PastActors past_actors;
    request::RequestMemory requests{parts.limits.request_id_bytes};
    const std::shared_ptr<request::MemoryPools> memory = std::make_shared<request::MemoryPools>(parts.limits);
    bool reads_more = false;     ///< Whether the epoch that is being stored makes this node serve more partitions.
    const std::uint64_t run_id;  ///< A random number drawn at this start.
    request::RangeReader range_reader{engine, works, parts.limits};
    request::Coordinator coordinator;
    request::ReplicaServer replica_server;
    consensus::Consensus consensus;
    request::RightsSurvey rights_survey;
    request::SettingChanges setting_changes;
    request::TableChanges table_changes;
    repair::EngineMaintenance maintenance;
    repair::ScheduledScrub scheduled_scrub{engine, works, parts.limits, *parts.log, *parts.meter};
    EntryJoiner joiner;
    repair::RangeHashes range_hashes;
    repair::AntiEntropy anti_entropy;
    repair::BadBlockRepair block_repair;
    repair::Leftovers leftovers;
    balance::RingMover ring_mover;
    balance::LoadSurvey load_survey;
    repair::TreeSaver tree_saver;
    WatermarkWriter watermarks{parts.watermarks, changes, engine, dots, addresses.unconfirmed_start(), works,
                               *parts.log};
    WallTime wall{0};  ///< The wall-clock time of the current step.
    Meter::Counter &background_pressure, &quiet_read_p99, &quiet_write_p99;
    std::vector<std::unique_ptr<Module>> modules;  ///< Declared after the components, so that it is destroyed first.
    std::array<std::vector<Module*>, 3> by_pump;   ///< The same modules, indexed by Pumped.
    std::array<Module*, 256> receivers{};          ///< The module for each message number, if there is one.
    const std::vector<Module*>& pumped(Pumped when) const { return by_pump[static_cast<std::size_t>(when)]; }

    ClockWatch clock_watch{parts.limits.clock_skew, *parts.log};
    std::vector<ledger::Gap> newly_missing;  ///< Ranges to fetch once the new cluster metadata is stored.
    port::Stall stall;                       ///< The latest stall of the event loop.
    bool begun = false;
    enum class Stop : std::uint8_t { no, draining, storing, done } stopping = Stop::no;
    Epoch no_hints_in;  ///< The latest epoch in which this leaving node was found to have no hints.
    std::pair<Epoch, std::uint32_t> gaps_seen;  ///< The epoch and MissingRanges::times_marked() for the cache below.
    bool gaps_are_incoming = false;             ///< The cached result of lacks_only_incoming().
    /// While this node waits to propose new writer IDs for vector clocks (cut_epochs()), the epoch of the current IDs.
    std::optional<consensus::Since<Epoch>> wanted_cut;
    std::uint64_t served_before = 0;  ///< The number of replica requests served at the last BusyMeasured event.
    Instant busy_at{0};               ///< The time of the last BusyMeasured event.
    Instant disk_look{0};             ///< When the free disk space is next published through gossip.
    Instant ledger_look{0};           ///< When the node next checks that its metadata file is intact.
    Instant armed = port::never;      ///< The earliest wake-up that has been requested and not yet received.
    Instant away_until{0};  ///< Requests that queued up while the process was paused are rejected until this time.
    /// Under load, most timers *rest*: they run about once per millisecond, not in every turn. This tracks their runs.
    struct Rest {
        Instant since{0};           ///< When the resting timers last ran.
        Instant due = port::never;  ///< The earliest due time that they reported in that run.
        bool is_stirred = true;     ///< An event other than a read or a write has occurred, so they must run now.
        bool has_skipped = false;   ///< A turn has ended without running them.
    } rest;
    /// Whether this node was removed when the cluster recovered from losing its majority. It then serves no requests.
    bool is_lost() const { return changes.state().agreed.has_lost(changes.state().node); }

private:
    /// A component that acts when time has passed.
    struct Timer {
        void (*pump)(Components&, const port::Turn&);
        Instant (*due)(const Components&);  ///< If nullptr, the component needs no wake-up of its own.
        bool while_stopping = true;
        bool each_turn = false;  ///< Runs in every turn, because requests create work for it.
    };
    static const Timer timers[];
    template <Pumped when>
    static void pump_modules(Components& at, const port::Turn& turn);
    template <Pumped when>
    static Instant modules_due(const Components& at);
    bool is_any_module_stirring() const;
    Instant due_of_resting() const;
    consensus::Parts consensus_parts();
    /// Wraps an edit so that it fails if some member could not read the resulting metadata.
    consensus::Edit readable(consensus::Edit edit);
    kit::TableSettings table_defaults() const;
    void cut_epochs(const port::Turn& turn);
    balance::RingMover::Parts mover_parts();
};

}  // namespace ashlar::node
