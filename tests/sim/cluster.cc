#include "cluster.h"

#include <algorithm>

#include "ashlar/plugin.h"
#include "kit/text.h"
#include "merging.h"
#include "port/machine.h"
#include "scaling.h"

namespace ashlar::sim {
namespace {

std::string datacentre(std::size_t site) {
    return kit::text("dc", site + 1);
}

}  // namespace

Cluster::~Cluster() = default;

Cluster::Cluster(const Plan& plan)
    : plan_(plan), random_(plan.seed), more_(~plan.seed), rare_(plan.seed ^ 0x6865616c), trace_(plan.verbose) {
    draw();
    build();
    std::vector<Machine*> machines;
    std::vector<const Walls*> walls;
    for (auto& post : posts_) {
        machines.push_back(post->machine.get());
        walls.push_back(&post->walls);
    }
    town_ = std::make_unique<Town>(Town{agenda_, trace_, swarm_, machines, *model_, walls, watch_,
                                        [this](const std::string& what) { complain(what); }, &storm_, false, 0});
    town_->observe_requests(network_.get(), verdict_.availability);
    for (std::uint32_t i = 0; i < swarm_.clients; ++i)
        clients_.push_back(std::make_unique<Client>(*town_, random_.next()));
    if (plan_.serial)
        serial_ = std::make_unique<SerialClients>(*town_, random_.next(),
                                                  [this] { strike_after_answer(); });
    if (plan_.counters)
        counters_ = std::make_unique<CounterClients>(*town_, random_.next(), [this] { strike_after_answer(); });
    if (plan_.feed) make_feed_clients();
    trace_.note(agenda_.now(), verdict_.swarm);
}

void Cluster::draw() {
    persistent_ = (capabilities_of(PluginKind::storage_engine, plan_.recipe.engine) & persistent) != 0;
    swarm_ = draw_swarm(random_, persistent_);
    storm_ = draw_storm(random_, plan_.machines && plan_.nodes == 0 ? 3 * nodes_a_machine : plan_.nodes);
    if (plan_.machines) keep_to_one_site(storm_);
    if (is_outside(PluginKind::replicator, plan_.recipe.replicator)) keep_to_one_site(storm_);
    draw_more(storm_, swarm_, more_, plan_.recipe.partitioner);
    draw_healing(storm_, rare_);
    draw_older(storm_, SeededRandom(plan_.seed ^ 0x6f6c646572));
    draw_merging(swarm_, plan_.seed, plan_.recipe.resolver);
    if (!plan_.scales && std::ranges::count(plan_.without, "haste") == 0)
        draw_haste(storm_, swarm_, SeededRandom(plan_.seed ^ 0x6861737465));
    // It takes other faults away.
    if (std::ranges::count(plan_.without, "ring") == 0)
        draw_ring_changes(storm_, swarm_, SeededRandom(plan_.seed ^ 0x6a6f696e));
    draw_losses(storm_, SeededRandom(plan_.seed ^ 0x6c6f7373));
    draw_replicators(storm_, SeededRandom(plan_.seed ^ 0x706c616365));
    operator_ = SeededRandom(plan_.seed ^ 0x72696e67);
    if (plan_.scales) draw_scaling();
    if (plan_.days == 0) draw_crowd(SeededRandom(plan_.seed ^ 0x7465616d));
    if (plan_.serial) draw_serial(SeededRandom(plan_.seed ^ 0x7365617473));
    if (plan_.groups) draw_groups(SeededRandom(plan_.seed ^ 0x67726f7570));
    if (plan_.serial) draw_wrong_clocks();
    if (plan_.days == 0) draw_trees(storm_, swarm_, SeededRandom(plan_.seed ^ 0x7472656573));
    storm_.young_copy = plan_.serial;
    storm_.one_full_disk = plan_.groups && !plan_.serial;
    if (!random_.one_in(2)) swarm_.table_change_every = Duration{0};
    for (const std::string& kind : plan_.without) {
        if (!switch_off(kind, swarm_, storm_)) complain("there is no kind of fault '" + kind + "'");
    }
    // The operator replaces a disk that has lost the only copy of a block.
    if (plan_.read_errors && storm_.replace_dead_node_after.us == 0) storm_.replace_dead_node_after = seconds(5);
    if (plan_.feed) draw_feed(SeededRandom(plan_.seed ^ 0x66656564));
    if (storm_.nodes > 1) {
        // Behind a grace nothing that was under way is delivered, not by a machine that stood still either.
        Duration& grace = swarm_.limits.tombstone_grace;
        grace = grace + storm_.pause_most + storm_.slow_most + storm_.down_most + seconds(10);
        swarm_.limits.convergence_target = seconds(static_cast<std::int64_t>(30 + plan_.seed % 60));
        if (serial_faults_.purges_soon) swarm_.limits.convergence_target = seconds(10);
    }
    crowd_.resize(storm_.tables);
    verdict_.swarm = kit::text(storm_.describe(), "; ", storm_.tables, " more tables; ", swarm_.describe());
    if (plan_.feed)
        verdict_.swarm += kit::text("; change logs of ", swarm_.limits.feed_bytes, " bytes for ",
                                    feed_faults_.retention.us, " us, switched off every ",
                                    feed_faults_.switch_off_every.us, " us, dropped every ", feed_faults_.drop_every.us,
                                    " us", feed_faults_.is_routine ? ", routine" : "");
}

bool Cluster::has_fault(const std::string& kind) const {
    Swarm swarm = swarm_;
    Storm storm = storm_;
    switch_off(kind, swarm, storm);
    return swarm.describe() != swarm_.describe() || storm.describe() != storm_.describe();
}

void Cluster::schedule_outage(std::size_t place, Instant from, Instant until) {
    Post& post = *posts_[place];
    agenda_.at(from, [&post] {
        post.is_returned = true;  // This keeps the simulator from restarting the machine.
        post.machine->crash(Loss::nothing);
    });
    agenda_.at(until, [&post] {
        post.is_returned = false;
        post.machine->start();
    });
}

void Cluster::suspend_autoscalers(Instant from, Instant until) {
    for (auto& autoscaler : scaling_->operators) {
        agenda_.at(from, [&autoscaler] { autoscaler.is_busy = true; });
        agenda_.at(until, [&autoscaler] { autoscaler.is_busy = false; });
    }
}

void Cluster::build() {
    bool merges = (capabilities_of(PluginKind::conflict_resolver, plan_.recipe.resolver) & merges_blind_writes) != 0;
    model_ = std::make_unique<Model>(merges, [this](const std::string& what) { complain(what); });
    if (storm_.nodes > 1) model_->spread();
    network_ = std::make_unique<Network>(agenda_, trace_, storm_, random_.next());
    std::vector<Member> founders;
    for (std::uint32_t i = 0; i < storm_.nodes; ++i)
        founders.push_back(Member{NodeId{random_.next() | 1}, {}, node::Identity{}.rack, 1});
    std::sort(founders.begin(), founders.end(), [](const Member& a, const Member& b) { return a.node < b.node; });
    for (std::uint32_t i = 0; i < storm_.nodes; ++i) founders[i].datacentre = datacentre(storm_.site_of(i));
    if (storm_.other_replicators)
        for (std::uint32_t i = 0; i < storm_.nodes; ++i) founders[i].rack = kit::text("rack", i % 2);
    for (std::uint32_t i = 0; plan_.machines && i < storm_.nodes; ++i) {
        founders[i].rack = rack_of_machine(i);
        founders[i].machine = port::machine_number(machine_of(i));
    }
    std::uint64_t founding_seed = random_.next();
    std::uint64_t bad_disk = random_.below(storm_.nodes);
    Recipe recipe = plan_.recipe;
    recipe.has_feed_files = plan_.feed;
    if (!is_outside(PluginKind::failure_detector, recipe.detector)) recipe.detector = storm_.detector;
    if (!storm_.by_site.empty()) recipe.replicator = "datacentre_aware";
    for (std::uint32_t i = 0; i < storm_.nodes + storm_.newcomers; ++i) {
        auto post = std::make_unique<Post>();
        post->swarm = swarm_;
        if (storm_.other_settings && i >= storm_.nodes)
            post->swarm.engine_settings["partitions"] = post->swarm.engine_settings["initial_ranges"] = "32";
        if (storm_.one_bad_disk && i != bad_disk)
            post->swarm.sync_failure = post->swarm.write_failure = post->swarm.read_failure = 0;
        Reports reports;
        reports.crashed = [this, i](Loss loss) { machine_crashed(i, loss); };
        reports.sync_failed = [this] {
            model_->sync_failed(agenda_.now(), swarm_.limits.sync_interval + slack(), agenda_.now() + slack());
        };
        reports.complain = [this, i](const std::string& what) { complain(kit::text("n", i, ": ", what)); };
        // A discarded block can take writes with it that were made after the damage (decision 154).
        reports.discarded_block = [this] { model_->disk_lost(); };
        reports.loaded = [this] { ++verdict_.loads; };
        reports.wiped = [this, i] {
            // Who has left the ring has nothing to lose.
            if (i < storm_.nodes || is_member(*posts_[i])) model_->disk_lost();
            posts_[i]->highest = Epoch{};
            users_.disk_lost(i);
        };
        reports.agreed = [this, i] { agreed(i); };
        reports.leads = [this, i](bool writes) { cut_leader(i, writes); };
        if (scaling_) {
            reports.busy = [this, i] { return busy_milli(i); };
            reports.agreed = [this, i] {
                agreed(i);
                note_move();
            };
        }
        Seat seat = seat_of(i, founders, founding_seed);
        post->is_returned = scaling_ && i >= storm_.nodes;
        if (post->is_returned) seat.name = kit::text("node-", i - storm_.nodes + 1);
        post->walls.jumped(agenda_.now(), seat.skew);
        post->machine = std::make_unique<Machine>(agenda_, trace_, post->swarm, recipe, random_.next(), reports, seat);
        posts_.push_back(std::move(post));
    }
}

Seat Cluster::seat_of(std::uint32_t place, const std::vector<Member>& founders, std::uint64_t seed) const {
    SeededRandom random(seed + place);
    Seat seat;
    seat.network = network_.get();
    seat.name = kit::text("n", place);
    auto reach = static_cast<std::uint64_t>(storm_.skew_most.us);
    seat.skew = Duration{static_cast<std::int64_t>(random.below(2 * reach + 1)) - storm_.skew_most.us};
    // The first two are seeds of all, so that no round of gossip need know a machine that is up.
    for (std::uint32_t i = 0; i < std::min<std::uint32_t>(2, storm_.nodes); ++i)
        seat.seeds.push_back(Network::background_address(i));
    seat.datacentre = datacentre(storm_.site_of(place));
    if (storm_.other_replicators) seat.rack = kit::text("rack", place % 2);
    if (plan_.machines) seat_on_machine(place, seat);
    seat.replication.replicas = storm_.replicas;
    for (std::size_t site = 0; site < storm_.by_site.size(); ++site)
        seat.replication.per_datacentre.emplace_back(datacentre(site), storm_.by_site[site]);
    seat.expect = storm_.nodes;
    seat.replace_dead_node_after = storm_.replace_dead_node_after;
    constexpr std::uint8_t older_protocols = wire::protocol_max - wire::protocol_min;
    if (place < storm_.older)
        seat.protocol = static_cast<std::uint8_t>(wire::protocol_min + (plan_.seed + place) % older_protocols);
    seat.acts_large = plan_.seed % 3 == 0;
    seat.gossips_large = plan_.seed % 3 == 2 && storm_.nodes < port::Limits{}.survey_from;
    seat.joins = place >= storm_.nodes;
    if (storm_.by_vote || seat.joins) return seat;
    seat.node = founders[place].node;
    seat.founders = founders;
    seat.founding_seed = seed;
    return seat;
}

void Cluster::complain(const std::string& what) {
    trace_.note(agenda_.now(), "COMPLAINT ", what);
    if (!verdict_.complaint) verdict_.complaint = what;
}

void Cluster::increment_tally() {
    OwnedOrder order;
    order.call = port::Call::put;
    order.consistency.level = random_.one_in(2) ? Level::one : Level::table_default;
    order.item.key = tally_key;
    order.item.value = increment_operation();
    any_post().machine->send(std::move(order), [](const OwnedAnswer&) {});
}

Verdict Cluster::run() {
    for (std::uint32_t i = 0; i < storm_.nodes; ++i) posts_[i]->machine->start();
    if (!scaling_) add_newcomers();
    if (scaling_) schedule(seconds(1), &Cluster::look_at_load);
    for (auto& client : clients_) client->live();
    schedule(swarm_.crash_every, &Cluster::crash);
    schedule(swarm_.clean_stop_every, &Cluster::clean_stop);
    schedule(swarm_.clock_jump_every, &Cluster::jump_clock);
    schedule(swarm_.full_disk_every, &Cluster::fill_disk);
    schedule(storm_.pause_every, &Cluster::pause);
    schedule(storm_.partition_every, &Cluster::partition);
    schedule(storm_.slow_every, &Cluster::slow_down);
    schedule(storm_.wipe_every, &Cluster::wipe);
    schedule(storm_.rot_every, &Cluster::rot);
    schedule(storm_.rollback_every, &Cluster::roll_back);
    unlucky_ = static_cast<std::uint32_t>(rare_.below(posts_.size()));
    if (storm_.absence.us != 0)
        agenda_.in(Duration{static_cast<std::int64_t>(1 + rare_.below(30'000'000))}, [this] { leave(); });
    schedule(storm_.cut_site_every, &Cluster::cut_site);
    schedule(swarm_.table_change_every, &Cluster::change_table);
    schedule(storm_.ring_change_every, &Cluster::change_ring);
    if (plan_.read_errors) {
        schedule(seconds(4), &Cluster::fail_reads);
        schedule(milliseconds(100), &Cluster::check_read_warning);
    }
    if (plan_.quotas) {
        schedule(seconds(5), &Cluster::change_quota);
        schedule(seconds(2), &Cluster::try_protection);
    }
    if (plan_.rights) {
        schedule(milliseconds(700), &Cluster::change_rights);
        schedule(milliseconds(40), &Cluster::use_rights);
    }
    if (plan_.machines && std::ranges::count(plan_.without, "crash") == 0) schedule(seconds(15), &Cluster::crash_machine);
    // The checks of these three modes account for every key of the default table.
    if (swarm_.merge != 0 && !plan_.feed && !plan_.quotas && !plan_.groups)
        schedule(milliseconds(300), &Cluster::increment_tally);
    make_crowd();
    if (serial_) make_serial_table();
    if (feed_) start_feed();
    if (storm_.wrong_clocks) set_clocks_wrong();
    if (storm_.alters) schedule(Duration{storm_.ring_change_every.us / 2}, &Cluster::alter);
    if (storm_.death_within.us != 0)
        agenda_.in(
            Duration{static_cast<std::int64_t>(operator_.below(static_cast<std::uint64_t>(storm_.death_within.us)))},
            [this] { lose_one(); });
    schedule(milliseconds(500), &Cluster::watch);
    agenda_.run(Instant{plan_.length.us}, [this] { return wrong(); });
    if (scaling_ && !wrong()) find_size();
    if (!wrong()) heal();
    if (!wrong() && storm_.wrong_clocks) check_corrected_clocks();
    if (!wrong() && storm_.young_copy) restore_young_copy();
    if (!wrong() && storm_.one_full_disk) write_through_full_disk();
    if (!wrong()) posts_[plan_.seed % posts_.size()]->machine->check_idle_weeks(plan_.seed);
    verdict_.trace_hash = trace_.hash();
    verdict_.orders = town_->acted;
    verdict_.acked = serial_ ? serial_->acked() : model_->acked();
    if (counters_) verdict_.acked += counters_->acked();
    verdict_.checks = serial_ ? serial_->keys() : model_->checks();
    if (feed_) verdict_.feed = feed_->counts();
    verdict_.frames = network_->carried();
    verdict_.lasted = agenda_.now() - Instant{0};
    return verdict_;
}

}  // namespace ashlar::sim
