// One machine of the simulated world: a disk, lanes, clocks and, while it is up, a node with its plugins.
//
// It stands where kernel/host stands in the daemon: it carries out the node's effects in virtual time. A crash takes
// everything but the disk, and of the disk what the contract of the seam allows.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agenda.h"
#include "bent_partitioner.h"
#include "bent_replicator.h"
#include "bent_resolver.h"
#include "bent_tracking.h"
#include "faulty_disk.h"
#include "features/feed/log_files.h"
#include "machine_orders.h"
#include "machine_setup.h"
#include "network.h"
#include "node/entry_joiner.h"
#include "node/first_start.h"
#include "node/identity_check.h"
#include "node/interfaces.h"
#include "node/node.h"
#include "plain_host.h"
#include "rack.h"
#include "request_observer.h"
#include "sub_disk.h"
#include "survey_audit.h"
#include "swarm.h"
#include "trace.h"
#include "tree_audit.h"
#include "veiled_engine.h"
#include "walls.h"
#include "wire/frame.h"
#include "features/feed/messages.h"
#include "features/serial/messages.h"

namespace ashlar::sim {

class Machine final : port::Effects, Network::Socket {
public:
    Machine(Agenda& agenda, Trace& trace, const Swarm& swarm, Recipe recipe, std::uint64_t seed, Reports reports,
            Seat seat = {});
    ~Machine();

    bool up() const { return node_ != nullptr; }
    /// Starts the node, which asks the others for its past before it is up. Where a start is refused there is a
    /// complaint, or the disk is replaced, and the next one may do better.
    void start();
    /// The power goes, or (Loss::nothing) only the process.
    void crash(Loss loss);
    /// The power will go inside one of the next disk calls.
    void crash_soon();
    void stop(std::function<void()> then);
    /// It goes down, and its disk is replaced by an empty one: it will start as a node nobody knows.
    void wipe();
    /// Remembers the disk as a power cut would leave it now.
    void keep_image();
    /// Whether there is such an image, and the node has begun another life since.
    bool image_is_old() const { return image_ != nullptr && begun_ > image_begun_; }
    /// It goes down, and its disk is that image again: a restored backup, a machine set back to a snapshot.
    void roll_back();
    /// The same for the folder "engine" or "node" alone, while the machine is down.
    void roll_back_folder(const std::string& folder);
    /// While this is set, the node does not start from a rolled-back disk, even if the faults have ended.
    void await_witnesses(bool awaits) { awaits_witnesses_ = awaits; }
    /// Somewhere in a table file a bit, or a whole block, is not what was written. False: there is no such file.
    bool rot();
    /// A sector of an SSTable fails every read until mend_sectors(). Unless `is_lasting`, the node must not discard
    /// it. Returns false if there is no SSTable.
    bool fail_sector(bool is_lasting);
    void mend_sectors();
    /// Makes the disk fail every read, or ends that.
    void fail_all_reads(bool fails);
    /// These three ask the engine directly, and the first two read all its files.
    bool is_scrub_clean();
    bool can_scan() const;
    bool discards_blocks();
    /// How many blocks the node has discarded, in all its lives.
    std::uint64_t discarded_blocks() const { return discarded_blocks_; }
    /// Its engine drops the token of a key, and the node is not told. False: the key had no value here.
    bool lose_silently(const std::string& table, View key);

    /// Delivered after a moment; answered exactly once, whatever becomes of the machine.
    void send(OwnedOrder order, Answered answered);
    void administer(port::AdminRequest order, Answered answered);

    /// No step and no lane for so long; then all that waited, at once.
    void pause(Duration length);
    Instant paused_until() const override { return paused_until_; }
    /// How long it slept last, or sleeps: a pause may begin before the one before it is over, or just behind it.
    Duration dozed() const { return dozed_; }
    void jump_clock(Duration by);
    WallTime wall() const { return Walls::epoch + Duration{agenda_.now().us} + wall_offset_; }
    void fill_disk(bool full);
    /// Leaves the disk no free byte.
    void exhaust_disk();
    /// No sync of the engine begins any more in this life.
    void stall_syncs() { stalled_life_ = life_; }
    /// Every sync, and every read that needs the disk, takes this much longer.
    void slow_disk(Duration by) { disk_slower_by_ = by; }
    /// No more faults.
    void heal();
    const node::Node* node() const { return node_.get(); }
    /// Returns what gossip has told this node about another, or null. The machine must be up.
    const wire::RosterEntry* roster_entry(NodeId node) const { return node_->peers().members.entry(node); }
    bool writable() const { return engine_.get() != nullptr && engine_->stats().writable; }
    /// The engine takes no writes any more in this life; and whether a failure it met may be the cause.
    bool writes_stopped() const;
    /// Scrubs its tables, as an operator does who wants to know; what of them cannot be read and is not healed yet.
    std::vector<BadBlock> bad_blocks();
    /// Complains if the lsm engine, left alone with a copy of the disk, does not free what is due and come to rest.
    void check_idle_weeks(std::uint64_t seed);
    bool harmed() const { return harmed_; }
    /// x 1000: the share of the circle that it owns and does not answer for, since it has lost what it held.
    std::uint32_t gaps_milli() const {
        std::uint32_t most = 0;
        if (ledger_ != nullptr)
            for (const ledger::Gap& gap : ledger::gaps_of(ledger_->state()))
                most = std::max(most, base::share_milli(gap.tokens));
        return most;
    }
    std::size_t open_orders() const { return open_.size(); }
    /// What it holds itself of a key.
    struct Held {
        bool owner = false;
        Bytes entry;
        std::vector<Bytes> values;  ///< that a reader would see at `wall`
    };
    Result<Held> held(const std::string& table, View key, WallTime wall) const;
    /// The bytes that its engine has under a key; empty: none.
    Bytes stored_under(const EntryKey& key) const;
    Token token_of(View key, View group_by = {}) const;
    /// How many messages of watches and change feeds it has sent, in all its lives.
    std::uint64_t feed_messages() const { return feed_messages_; }
    bool stopping() const { return when_stopped_ != nullptr; }
    /// Partitions are on their way to other owners.
    bool moves() const { return ledger_ != nullptr && ledger_->state().agreed.move.any(); }
    /// Whether a write that it makes now leaves no request record.
    bool makes_unrecorded() const { return up() && !ledger_->state().keeps_request_records; }
    const port::RingMove& move() const { return ledger_->state().agreed.move; }
    const ring::Topology& topology() const { return node_->metadata().catalogue.topology(); }
    const ledger::Agreed& agreed() const { return ledger_->state().agreed; }
    /// Whether it has accepted a value for the next epoch.
    bool has_voted() const { return ledger_->state().vote.accepted.round != 0; }
    /// Whether some keys of the table have no other owner than this node.
    bool owns_alone(NodeId node, const port::Table& table) const;
    /// Complains if the node serves a partition with other owners than the replicator gives it.
    void check_owners();
    NodeId node_id() const override { return self_.node; }
    std::uint8_t protocol() const override { return seat_.protocol; }
    bool joins() const { return seat_.joins; }
    bool gossips_large() const { return seat_.gossips_large; }
    /// Whether the node is up and has received the gossip entry of `other` since it started.
    bool has_discovered(const Machine& other) const;
    std::size_t place() const { return place_; }
    const std::string& datacentre() const { return seat_.datacentre; }
    const std::string& name() const { return seat_.name; }

    // machine_availability.cc
    /// Shows the observer all further requests and peer messages. It must outlive the run.
    void observe(RequestObserver& observer) { observers_.push_back(&observer); }
    /// Since when the node has been running without a pause and with a usable disk, or port::never if it is not.
    Instant sound_since() const;
    /// When a call of its disk last failed, or its engine last rejected a write.
    Instant disk_failed_at() const { return disk_failed_at_; }
    /// The tables that the node serves. It must be up.
    tables::Catalogue& catalogue() const { return node_->metadata().catalogue; }
    /// Whether the node is up, and is a replica with complete data for the key.
    bool is_complete_replica(const std::string& table, View key) const;
    /// Returns the values that the node stores for a key. No failure is injected into this read.
    std::vector<Bytes> stored_values(const std::string& table, View key);
    const Swarm& swarm() const { return swarm_; }

private:
    struct Waiting {
        port::WorkId id;
        Work* work = nullptr;
        Instant until;
    };
    struct Lane {
        std::deque<Waiting> queue;
        bool busy = false;
    };
    struct Open {
        Answered answered;
        bool administers = false;
        bool may_wait = false;
        std::optional<port::Table> table = {};
        Epoch epoch = {};
    };

    // Effects.
    void reply(port::Ticket ticket, const port::Reply& reply) override;
    void refuse(port::Ticket ticket, const port::Failure& failure) override;
    void answer(port::Ticket ticket, const port::AdminAnswer& given) override;
    bool send(const port::Peer& to, port::Channel channel, const wire::Message& message) override;
    void run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) override;
    void wake_at(Instant when) override;
    void stopped() override;

    // Network::Socket.
    bool listening() const override { return up() || inquiry_ != nullptr; }
    std::uint64_t life() const override { return life_; }
    void arrived(port::Channel channel, const Bytes& frame) override;
    void link_lost(NodeId peer) override;

    // machine_sabotage.cc: planted bugs of partitions that move
    void bend(wire::Message& message);
    const wire::Message& bend_answer(const wire::Message& message, wire::Message& room);
    bool is_next_owner(NodeId node, const EntryKey& key) const;
    bool pretends_stored(const port::Peer& to, const wire::Message& message);
    void drop_early();
    std::string move_text() const;
    void bend(port::AdminRequest& order);
    void bend(port::Request& order);
    // machine_serial.cc: planted bugs of serial tables
    bool pretends_vote(const port::Peer& to, const wire::Message& message);
    void pretend_yes(NodeId node, wire::Ref ref);
    bool bend_serial(NodeId from, wire::Message& message);
    void bend_request_id(RequestId& id, bool is_repeated) const;
    WallTime wall_for_node();
    void forget_at_start();
    void keep_id();
    // machine_consensus.cc: planted bugs of consensus
    void bend_consensus(wire::Message& message);
    bool pretends_survivor(const port::Peer& to, const wire::Message& message);
    // machine_groups.cc: planted bugs of lists and touches
    static bool is_touched(View entry);
    void bend_groups(OwnedOrder& order, Answered& answered);
    void bend_groups(wire::Message& message) const;
    bool pretends_touched(const port::Peer& to, const wire::Message& message);
    // machine_trees.cc: checks and planted bugs of the Merkle trees
    bool audits_trees() const;
    void audit_heard(NodeId from, const wire::Message& message);
    void audit_said(NodeId to, const wire::Message& message);
    void audit_reported_losses();
    void bend_tracking(node::Parts& parts);
    void remember_trees();
    Result<void> load_trees(const ledger::State& state, bool kept);
    // machine_gossip.cc: checks and planted bugs of gossip and purges in large clusters
    void audit_gossip(bool ends_turn);
    void bend_gossip(wire::Message& message);
    // machine_slow.cc: stalls, and planted bugs of the report of slow requests
    void report_stall(const Now& now);
    void bend_slow_log();
    void bend_waits(NodeId from, wire::Message& message);
    void bend_slow_call(port::AdminRequest& order);
    // machine_feed.cc: the files of change logs, and planted bugs of watches and change feeds
    Result<void> take_feed_files(const ledger::State& before, bool is_data_kept);
    /// Returns true if it has sent other calls in the place of this one.
    bool bend_feed_call(const OwnedOrder& order, const Answered& answered);
    void bend_position(const OwnedOrder& order, Bytes& position);
    void bend_feed(NodeId from, wire::Message& message);
    const wire::Message& bend_log(const wire::Message& message, wire::Message& room) const;
    bool bends_feed_read(const port::Peer& to, const wire::Message& message);
    void bend_recording(const Write& write);
    bool is_joint(Token token) const;
    // machine_availability.cc: the observers of requests, and planted bugs of availability
    void show_observers(const OwnedOrder& order, Answered& answered);
    /// Returns true if it has sent other calls in the place of this one.
    bool bend_availability(const OwnedOrder& order, Answered& answered);
    // machine_peers.cc
    void say_what_was_gathered();
    void forget_early(const port::Peer& to, const wire::Message& message);
    /// Does it when the machine is awake, unless it has gone down since.
    void awake(std::uint64_t life, std::function<void()> act);
    Instant steady() const { return agenda_.now() + steady_offset_; }

    /// As the agreed state names it.
    const Replicator& replicator(const std::string& named) const {
        return *replicators_.at(named.empty() ? recipe_.replicator : named);
    }

    // machine_start.cc
    bool may_go_on();
    bool survives(const std::function<Result<void>()>& part);
    Result<void> read_disk();
    Result<void> start_incarnation();
    void make_node();
    void ask();
    void say(const std::vector<node::IdentityCheck::Letter>& letters);
    node::Identity identity() const;
    void found_without_vote();
    void describe_self(node::Parts& parts) const;
    wire::RosterEntry described() const;
    void reuse_counters(const ledger::State& before);
    void step(const port::Event& event);
    void tell_busy();
    void end_turn_soon();
    void deliver(OwnedOrder order, Answered answered);
    void take(const OwnedOrder& owned, const Answered& answered, Instant arrived);
    void expect_answer(port::Ticket ticket, Instant by);
    void start_lane(port::WorkQueue lane);
    void carry_out(port::WorkQueue lane, Waiting waiting);
    void answer(port::Ticket ticket, OwnedAnswer answer);
    bool may_lose_power_again();
    void go_down(Loss loss);
    void replace_disk();
    std::optional<std::pair<std::string, std::uint64_t>> any_sstable_byte();
    Duration delay(Duration most);
    Duration lane_delay();
    std::optional<Code> judge(const Call& call);
    void harm(const Call& call);
    /// Does it later, unless the machine has gone down since.
    void later(Duration wait, std::function<void()> act);

    Agenda& agenda_;
    Trace& trace_;
    const Swarm& swarm_;
    Recipe recipe_;
    SeededRandom random_;
    Reports reports_;
    std::shared_ptr<FaultyDisk> disk_;
    std::shared_ptr<FaultyDisk> image_;
    std::uint64_t begun_ = 0;  ///< lives
    std::uint64_t image_begun_ = 0;
    bool is_set_back_ = false;
    bool awaits_witnesses_ = false;
    bool has_old_folder_ = false;
    bool healed_ = false;
    bool full_ = false;
    bool harmed_ = false;
    bool rotten_ = false;      ///< this disk
    bool has_bad_sector_ = false, fails_all_reads_ = false;
    std::uint64_t discarded_blocks_ = 0;
    std::uint64_t committed_loads_ = 0;
    bool lost_power_ = false;  ///< at its last end
    Duration wall_offset_{0};
    WallTime wall_least_{0};     ///< in this life, under the planted bug
    Duration steady_offset_{0};  ///< drawn for each life: such a clock means nothing to others, nor after a start
    Instant paused_until_{0};
    Instant dozed_off_{0};
    Duration dozed_{0};
    std::optional<Instant> stalled_since_;  ///< The start of a pause that the node has not been told of yet.
    Duration disk_slower_by_{0};
    NodeId last_reader_;                ///< For a planted bug, the replica whose read response came last.
    std::set<std::string> shown_keys_;  ///< For a planted bug, the users who have asked for slow requests.
    Seat seat_;
    std::size_t place_ = 0;
    wire::Sender self_;
    Epoch epoch_;                                        ///< last served
    std::map<std::string, wire::FrameWriter> gathered_;  ///< said in this turn, by address
    std::uint64_t life_ = 0;
    std::optional<std::uint64_t> stalled_life_;
    std::uint64_t tickets_ = 0;
    std::map<port::Ticket, Open> open_;
    std::function<void()> when_stopped_;
    bool turn_pending_ = false;
    std::uint64_t turns_ = 0;  ///< since busy_told_
    Instant busy_told_{0};
    Instant wakes_at_ = port::never;
    std::uint64_t timer_ = 0;  ///< the one that counts
    std::map<port::WorkQueue, Lane> lanes_;
    std::set<std::uint64_t> outdated_;                     ///< questions of an older term that the planted bug answers
    std::set<std::uint64_t> unread_;                       ///< reads of overwrites, whose answers the planted bug hides
    bool skips_read_ = false;                              ///< the node is being given such an overwrite
    std::map<std::string, port::User> connections_;        ///< of this life, by user
    std::set<std::pair<std::string, port::Call>> let_in_;  ///< and what the planted bugs remember
    kit::TableSettings dropped_;
    struct SerialReading {
        Bytes own;
        std::set<NodeId> unheard;
        std::size_t alike = 0;
    };
    std::map<std::uint64_t, SerialReading> serial_reads_;  ///< by ref
    Bytes bent_entry_;                                     ///< of the message that is being heard
    std::optional<ledger::State> kept_ledger_;             ///< what the planted bug puts on the next, empty disk
    std::vector<repair::SavedBucket> unsynced_trees_;  ///< at the last crash, for the planted bug
    std::uint64_t feed_messages_ = 0;
    /// What the planted bugs of change feeds remember.
    struct {
        std::set<NodeId> with_gap;  ///< The members whose logs have a gap in the latest call.
        std::set<std::uint64_t> read_entries;
        std::set<std::pair<NodeId, std::uint64_t>> ignored_reads;
        std::set<Bytes, std::less<>> unrecorded_keys;
        Bytes seal;
        ledger::State sealed_by;
    } bent_feed_;
    std::vector<RequestObserver*> observers_;
    Instant started_at_{0};
    Instant disk_freed_at_{0};  ///< When the disk last ceased to be full.
    Instant disk_failed_at_{-1};
    TreeAudit audit_;
    SurveyAudit survey_audit_;
    bool is_auditing_ = false;  ///< the reads of the audit do not fail
    bool has_lost_silently_ = false;
    bool has_clock_fallen_ = false;

    // While it is up; the later die before the earlier.
    std::unique_ptr<SubDisk> ledger_disk_, engine_disk_;
    std::unique_ptr<PlainHost> host_;
    Made<Partitioner> partitioner_;
    std::map<std::string, Made<Replicator>> replicators_;  ///< by name
    std::map<std::string, std::unique_ptr<BentReplicator>> placing_;
    std::unique_ptr<BentPartitioner> dealing_;
    Made<FailureDetector> detector_;
    Made<ConflictResolver> resolver_, serial_;
    std::unique_ptr<ConflictResolver> earlier_resolver_;  ///< adapts a module of an earlier revision
    std::unique_ptr<BentResolver> making_;
    std::unique_ptr<Joiner> joiner_;
    std::unique_ptr<Joiner> summing_;
    std::unique_ptr<Joiner> engine_joiner_;
    std::unique_ptr<PlainHost> engine_host_;
    Made<StorageEngine> engine_;
    std::unique_ptr<StorageEngine> earlier_engine_;  ///< adapts a module of an earlier revision
    std::unique_ptr<VeiledEngine> veil_;
    std::unique_ptr<BentTracking> bent_tracking_;
    std::unique_ptr<ledger::Ledger> ledger_;
    std::unique_ptr<repair::TreeFile> trees_;
    std::unique_ptr<node::WatermarkFiles> watermarks_;  ///< Null unless the engine is persistent.
    std::unique_ptr<feed::LogFiles> feed_files_;
    std::unique_ptr<node::IdentityCheck> inquiry_;  ///< while it starts
    node::RememberedIdentity past_;
    std::vector<Bytes> held_back_;  ///< said to it by link while it starts
    bool node_begun_ = false;       ///< its life, while it starts
    std::unique_ptr<node::Node> node_;
};

}  // namespace ashlar::sim
