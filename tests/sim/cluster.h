// One seed of several machines: a network, clients that ask any of them, and what goes wrong, for 60 virtual seconds;
// then everything heals and all that a cluster promises is looked for.
//
// At the end: every node believes every other alive, every hint is paid, a read at level `all` shows of every key what
// the model expects, the owners then hold the same, and under one epoch all have the same ring. The verdict is the
// first complaint, if any, and the hash of the trace. Same seed, same plan, same hash.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client.h"
#include "counter_clients.h"
#include "feed_clients.h"
#include "serial_clients.h"
#include "users.h"
#include "verdict.h"

namespace ashlar::cli::autoscale {
struct Step;
}

namespace ashlar::sim {

struct Scaling;

class Cluster {
public:
    explicit Cluster(const Plan& plan);
    ~Cluster();
    Verdict run();
    const Verdict& verdict() const { return verdict_; }
    /// Whether the seed has drawn this kind of fault, which is named as for `--without`.
    bool has_fault(const std::string& kind) const;
    /// Scripts a fault before run(): the machine at `place` is down from `from` until `until`.
    void schedule_outage(std::size_t place, Instant from, Instant until);
    /// Likewise keeps the autoscalers from asking for advice from `from` until `until`.
    void suspend_autoscalers(Instant from, Instant until);

private:
    /// One machine, with what is its own.
    struct Post {
        Swarm swarm;  ///< with the disk faults that befall this one
        Walls walls;
        std::unique_ptr<Machine> machine;
        Epoch highest;
        bool is_returned = false;  ///< nobody pays for it now
        Instant up_at{0};          ///< when somebody last saw it up, where the size follows a load
    };
    /// What the members agreed on for an epoch.
    struct Agreed {
        Ring ring;
        std::vector<port::Table> tables;
        bool operator==(const Agreed&) const = default;
    };
    /// What an operator was told of a table: no more is promised.
    enum class TableFate : std::uint8_t { asked, made, dropped, doubtful };
    using Fault = void (Cluster::*)();

    void draw();
    void build();
    Seat seat_of(std::uint32_t place, const std::vector<Member>& founders, std::uint64_t seed) const;
    void complain(const std::string& what);
    /// Increments a plain CRDT counter, so that read_audit.h has sums to check.
    void increment_tally();

    // cluster_faults.cc, each scheduling its next.
    void schedule(Duration every, Fault act);
    Post& any_post();
    Duration up_to(Duration most);
    Duration slack() const;
    void crash();
    void clean_stop();
    void jump_clock();
    void fill_disk();
    void pause();
    void partition();
    void cut_site();
    void slow_down();
    void watch();
    // cluster_healing.cc
    void wipe();
    void roll_back();
    bool may_lose_disk();
    void rot();
    void leave();
    void tend_disks();
    void months_pass();
    void lose_key_silently();
    bool ttls() const { return swarm_.with_ttl != 0 || storm_.table_ttl; }

    void restart_later(std::uint32_t place, Duration most);
    void machine_crashed(std::uint32_t place, Loss loss);
    /// Cuts from one side to the other, and heals after `length`; swizzled: one way after the other, in any order.
    void part(const std::vector<std::pair<std::size_t, std::size_t>>& ways, Duration length, bool swizzle);

    // cluster_tables.cc
    void change_table();
    void change_rival_table();
    void name_terms(port::CreateTable& order, const Terms& terms) const;
    Machine* anybody_listening();
    void table_answered(bool make, const OwnedAnswer& answer);
    /// A machine serves another epoch: it is a later one, and the same to all.
    void agreed(std::uint32_t place);
    void compare_tables();

    // cluster_rights.cc
    void change_rights();
    void use_rights();
    void wait_as_user();
    void expect_revoked_wait_to_end(std::size_t place, std::size_t user, Instant sent, std::shared_ptr<bool> is_open);

    // cluster_feed.cc
    void draw_feed(SeededRandom random);
    void make_feed_clients();
    void start_feed();
    void start_following();
    bool are_members_up() const;
    bool has_joined_and_left() const;
    void count_cut_logs(const ledger::Agreed& next);
    void restart_one();
    std::optional<port::AdminCall> feed_change() const;
    void change_feed(port::AdminCall call);
    void tend_feeds();
    void switch_feed_off();
    void drop_followed_table();
    void judge_feed();

    // cluster_quotas.cc
    void change_quota();
    void try_protection();
    void set_quota(const std::string& table, std::uint64_t bytes);
    std::string wrong_usage() const;
    void check_quotas();

    // cluster_serial.cc
    void draw_serial(SeededRandom random);
    void make_serial_table();
    void duel();
    void cut_off(std::size_t place, bool from_all, Duration most);
    void cut_leader(std::size_t place, bool writes);
    void strike_after_answer();
    void judge_serial();

    // cluster_clocks.cc
    void draw_wrong_clocks();
    void set_clocks_wrong();
    void shift_clock(Post& post, Duration by);
    void check_one_fast_clock();
    void check_corrected_clocks();
    void check_ttl_through(Machine& machine);

    // cluster_disks.cc
    std::vector<Machine*> shuffled_owners(const std::string& table, const Bytes& key, SeededRandom& random) const;
    void restore_young_copy();
    void write_through_full_disk();

    // cluster_machines.cc
    static constexpr std::uint32_t nodes_a_machine = 2;
    static std::string machine_of(std::size_t place);
    std::string rack_of_machine(std::size_t place) const;
    void seat_on_machine(std::uint32_t place, Seat& seat) const;
    std::vector<Machine*> nodes_beside(std::size_t place) const;
    void crash_machine();
    void name_whole_machines(server::RingRequest& request) const;
    void check_leaving_machines(const server::RingRequest& request, const server::RingReport& plan);
    void let_machine_die();

    // cluster_groups.cc
    void draw_groups(SeededRandom random);
    void compare_lists();
    void compare_list(const std::string& table, const Bytes& prefix, bool reverse);
    void let_owner_miss_writes();
    void write_in_group(Machine& asked, const Bytes& key, Duration ttl);
    bool is_proven_since(const std::string& table, Instant since) const;

    // cluster_crowd.cc
    void draw_crowd(SeededRandom random);
    void make_crowd();

    // cluster_ring.cc
    void add_newcomers();
    void change_ring();
    void resume_ring();
    void strike(Epoch epoch);
    std::optional<server::RingRequest> draw_ring_change(const Machine& asked);
    void ring_planned(std::uint32_t place, const server::RingRequest& request, const OwnedAnswer& answer);
    void check_doubling(const server::RingRequest& request, const server::RingReport& plan);
    void check_partition_counts(const ring::Topology& topology);
    void send_ring_request(std::uint32_t place, server::RingRequest request,
                           std::function<void(const OwnedAnswer&)> answered);
    bool is_member(const Post& post) const;
    /// What keeps the last move from its end; empty: nothing.
    std::string moving() const;
    /// The machines that are in the ring at the end.
    std::vector<Post*> serving() const;

    // cluster_scaling.cc
    void draw_scaling();
    std::uint32_t busy_milli(std::uint32_t place) const;
    void note_move();
    void look_at_load();
    void advised(std::size_t who, std::uint32_t place, const server::RingReport& report);
    void hire(std::size_t who, const std::string& name);
    void let_go(const std::string& name);
    void change_size(std::size_t who, std::uint32_t place, const cli::autoscale::Step& step);
    void judge(const cli::autoscale::Step& step);
    bool fits() const;
    void find_size();

    /// Whether a machine is not to start: it is lost, or was returned.
    bool is_away(std::size_t place) const { return buried_ == place || posts_[place]->is_returned; }
    // cluster_losses.cc
    static constexpr const char* altered_table = "altered";
    const ledger::Agreed* newest() const;
    bool may_die() const;
    void lose_one();
    bool is_founder_lost() const;
    bool is_to_be_given_up(const Machine& asked) const;
    server::RingRequest giving_up() const;
    bool bury();
    void note_begun(const OwnedAnswer& answer);
    void check_given_up(const Machine& asked);
    void alter();
    void note_cancel();
    void compare_altered();

    // cluster_end.cc
    void heal();
    void start_all();
    /// False, with a complaint, if it is not so within ten minutes.
    bool settle();
    std::string unsettled() const;
    /// A key as the model calls it, and as a node does.
    struct Place {
        std::string name, table, key;
    };
    std::vector<Place> places() const;
    // cluster_read_errors.cc
    void fail_reads();
    void check_read_warning();
    void expect_warning(Machine& machine, Duration length);
    void expect_kept(Machine& machine, Duration length);
    void expect_recovery(Machine& machine, Duration within);
    void check_read_errors();
    // cluster_returns.cc
    std::vector<Machine*> owners_of(const std::string& key);
    void let_two_return();
    void read_behind(Machine& asked, const std::string& key);
    std::vector<Bytes> read_from(const Place& place, std::size_t at, const Consistency& consistency);
    std::map<std::string, std::vector<Bytes>> read_all(const Consistency& consistency, bool by_each);
    /// How two owners of a key differ; empty if they do not.
    std::string difference(const Place& place);
    void compare_unread();
    std::string damage();
    bool hints_owed() const;
    void compare_replicas();
    void let_one_die();
    /// How many of the others think it down.
    std::size_t think_down(const Machine& who) const;
    std::string verdicts_on(const Machine& who) const;
    void verify_memory();
    void verify_writes();
    OwnedAnswer ask(Machine& machine, const OwnedOrder& order);
    bool wrong() const { return verdict_.complaint.has_value(); }

    Plan plan_;
    SeededRandom random_;
    SeededRandom more_;  ///< for what came later, so that seeds keep what they drew
    SeededRandom rare_;  ///< for what only anti-entropy heals, likewise
    bool persistent_ = false;
    Swarm swarm_;
    Storm storm_;
    Trace trace_;
    Agenda agenda_;
    TableWatch watch_;
    Users users_;
    struct {
        bool changes_quota = false, changes_protection = false;
        std::optional<bool> is_protected;  ///< as the operator was told; no value: unknown, or there is no such table
    } isolation_;
    Verdict verdict_;
    std::unique_ptr<Model> model_;
    std::unique_ptr<Network> network_;
    std::vector<std::unique_ptr<Post>> posts_;
    std::unique_ptr<Town> town_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::unique_ptr<SerialClients> serial_;
    std::unique_ptr<CounterClients> counters_;
    struct {
        std::uint32_t replicas = 3;
        Duration duel_every{0};
        std::uint64_t strike_after = 0;  ///< one in so many answers; 0: none
        std::uint64_t cut_at = 0;        ///< one in so many messages of a write; 0: none
        std::size_t leader = 0;          ///< the machine that has led last
        bool purges_soon = false;
    } serial_faults_;
    std::unique_ptr<FeedClients> feed_;
    struct FeedFaults {
        SeededRandom random{0};
        bool is_routine = false;    ///< There are only plans and rolling restarts, or only a single crash.
        bool crashes_once = false;  ///< It chooses between those two.
        Duration retention = seconds(86'400);
        Duration switch_off_every{0}, drop_every{0};
        std::optional<Terms> terms;  ///< Of the followers' own table, unless it has the defaults.
        bool is_changing = false;    ///< The operator is waiting for a response.
        bool is_settled = false;     ///< The cluster has converged, and clients call only its members.
        ledger::Agreed metadata;     ///< The latest that count_cut_logs() has seen.
        Instant stepped_at{0};       ///< When a rebalancing last began, advanced or ended.
        std::size_t cut_logs = 0;
    } feed_faults_;
    SeededRandom clock_faults_{0};
    std::map<Epoch, Agreed> agreed_;              ///< as first seen
    std::map<TableId, std::string> table_names_;  ///< each has had one only
    std::string rival_;                           ///< a table of the other operator
    std::uint64_t rivals_ = 0;
    bool rival_busy_ = false;
    std::vector<SteadyTable> crowd_;           ///< wanted; Town::tables are there
    std::map<std::string, TableFate> tables_;  ///< by name; no name is used twice
    Instant quiet_since_{0};                   ///< all machines are up, for good
    bool healed_ = false;
    std::uint32_t unlucky_ = 0;          ///< whose disk goes bad
    std::optional<std::uint32_t> away_;  ///< who does not start again for now
    SeededRandom operator_{0};           ///< for changes of the ring
    bool ring_busy_ = false;
    std::string move_waits_for_;           ///< as a node told behind the faults
    Instant complains_since_{0};           ///< the unlucky machine, of a block that it cannot heal; 0: it does not
    std::optional<std::uint32_t> buried_;  ///< who never starts again
    std::set<std::size_t> planned_partitions_;  ///< the numbers of partitions that operators have planned
    bool allows_loss_ = false;             ///< the operator was told what would be lost with it
    std::unique_ptr<Scaling> scaling_;     ///< where the size follows a load
    bool began_another_ = false;           ///< behind the faults, before it was given up
    bool is_buried_nameless_ = false;      ///< the members were restarted before any had stored its name
    std::uint32_t refusals_ = 0;           ///< how often such a plan was tried
    bool is_altered_made_ = false;
    std::uint32_t alters_in_flight_ = 0;
    bool alters_overlap_ = false;
    std::optional<std::uint32_t> replicas_;  ///< of the table `altered`, if that is certain
};

}  // namespace ashlar::sim
