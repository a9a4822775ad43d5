// The part of Cluster in which a simulated operator enables change feeds, and occasionally disables a feed or recreates
// its table. Seeds with `is_routine` have only mild faults, under which a follower must never need a second snapshot.
#include <algorithm>

#include "access/guard.h"
#include "cluster.h"
#include "kit/serial_entry.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// Disables every fault that could leave a gap in a change log or keep a follower from reading a log.
void keep_routine_faults(Swarm& swarm, Storm& storm) {
    for (const char* kind :
         {"crash",      "stop",  "full",     "sync_failure", "write_failure", "read_failure", "partition",
          "slow",       "pause", "cut_site", "wipe",         "rot",           "rollback",     "absence",
          "late_nodes", "death", "alter",    "wrong_clock",  "silent_loss",   "damage",       "refused_send"})
        switch_off(kind, swarm, storm);
    swarm.lane_delay_max = std::min(swarm.lane_delay_max, milliseconds(20));
    storm.down_most = std::min(storm.down_most, seconds(5));
}

/// Reduces the numbers of clients, keys and tables to keep feed runs fast. Other modes cover heavy loads.
void lighten_load(Swarm& swarm, Storm& storm) {
    swarm.clients = std::min(swarm.clients, 2u);
    swarm.keys = std::min(swarm.keys, 10u);
    swarm.think = std::max(swarm.think, milliseconds(200));
    swarm.value_bytes = std::min(swarm.value_bytes, 1'000u);
    storm.tables = std::min<std::size_t>(storm.tables, 3);
}

}  // namespace

void Cluster::draw_feed(SeededRandom random) {
    FeedFaults& faults = feed_faults_;
    faults.random = SeededRandom(random.next());
    lighten_load(swarm_, storm_);
    if (!storm_.feed_faults) return;
    const bool has_copies = storm_.by_site.empty() ? storm_.replicas >= 3 : std::ranges::min(storm_.by_site) >= 3;
    faults.is_routine = random.one_in(4) && persistent_ && !plan_.machines && !plan_.scales;
    faults.crashes_once = faults.is_routine && has_copies && random.one_in(2);
    if (faults.is_routine) {
        keep_routine_faults(swarm_, storm_);
        // Disable ring changes, because a crash plus a cancelled join loses two change logs and so forces a snapshot.
        if (faults.crashes_once) switch_off("ring", swarm_, storm_);
        serial_faults_.duel_every = Duration{0};
        serial_faults_.strike_after = serial_faults_.cut_at = 0;
        return;
    }
    if (random.one_in(4)) swarm_.limits.feed_bytes = 4'096 + random.below(60'000);
    if (random.one_in(6)) faults.retention = seconds(60);
    if (random.one_in(5)) faults.switch_off_every = seconds(20);
    if (random.one_in(5)) faults.drop_every = seconds(20);
    if (random.one_in(2)) faults.terms = draw_terms(storm_, random);
}

void Cluster::make_feed_clients() {
    SeededRandom& random = feed_faults_.random;
    FeedClients::Setup setup;
    setup.is_routine = feed_faults_.is_routine;
    setup.has_other_waiters = plan_.rights;
    setup.is_serial = plan_.serial && random.one_in(2);
    setup.has_groups = !storm_.ordered && !random.one_in(4);
    setup.written = {FeedClients::table};
    setup.followed = {FeedClients::table};
    if (plan_.serial) setup.followed.push_back(SerialClients::table);
    if (!plan_.serial && random.one_in(2)) setup.followed.push_back(plan_.groups ? crowd_.front().name : "default");
    if (storm_.alters) setup.followed.push_back(setup.written.emplace_back(altered_table));
    const auto machines = [this] {
        std::vector<Machine*> out = town_->machines;
        if (feed_faults_.is_settled) {
            out.clear();
            for (const Post* post : serving()) out.push_back(post->machine.get());
        }
        return out;
    };
    FeedContext context{agenda_, trace_, nullptr, machines};
    context.delivered = [this](const std::string& table, Instant began, const OwnedAnswer::One& item) {
        if (table == SerialClients::table) serial_->record_delivery(began, item);
    };
    context.departures = [this] { return feed_faults_.metadata.departures.list.size(); };
    context.may_have_lost_a_log = [this](std::size_t unread_logs) {
        const bool has_one_replica = storm_.by_site.empty() && storm_.replicas == 1;
        const bool has_local_quorum_of_one = std::ranges::count(storm_.by_site, 1u) != 0;
        const std::size_t harmless = has_local_quorum_of_one ? 0 : 1;
        return feed_faults_.cut_logs + unread_logs > harmless || (has_one_replica && unread_logs != 0) ||
               (has_one_replica && has_joined_and_left());
    };
    feed_ = std::make_unique<FeedClients>(*town_, std::move(context), std::move(setup), random.next());
}

/// Whether any node has joined the cluster after it formed, and has left again.
bool Cluster::has_joined_and_left() const {
    const auto is_in = [](const Agreed& state, NodeId node) {
        return std::ranges::count(state.ring.members, node, &Member::node) != 0;
    };
    for (const auto& [epoch, state] : agreed_)
        for (const Member& member : state.ring.members)
            if (!is_in(agreed_.begin()->second, member.node) && !is_in(agreed_.rbegin()->second, member.node))
                return true;
    return false;
}

/// Counts the joining nodes that a cancellation has removed before followers could finish their change logs, because
/// they were still receiving writes or the rebalancing had only just taken a step.
void Cluster::count_cut_logs(const ledger::Agreed& next) {
    FeedFaults& faults = feed_faults_;
    const ledger::Agreed& before = faults.metadata;
    if (next.epoch() <= before.epoch()) return;
    const auto is_joint = [](const port::RingSpan& span) { return span.stage == port::MoveStage::joint; };
    if (std::ranges::any_of(before.move.spans, is_joint) ||
        agenda_.now() < faults.stepped_at + FeedContext::time_to_read)
        for (const Member& member : before.ring.members)
            if (next.member(member.node) == nullptr) ++faults.cut_logs;
    if (next.move.spans != before.move.spans) faults.stepped_at = agenda_.now();
    faults.metadata = next;
}

void Cluster::start_feed() {
    feed_->start_writing();
    tend_feeds();
    schedule(feed_faults_.switch_off_every, &Cluster::switch_feed_off);
    schedule(feed_faults_.drop_every, &Cluster::drop_followed_table);
    if (plan_.rights) schedule(milliseconds(500), &Cluster::wait_as_user);
    agenda_.in(random_pause(feed_faults_.random, seconds(10)), [this] { start_following(); });
}

/// Starts the feed's followers. A run with only mild faults first waits until all nodes are up, because an unreachable
/// node could force a second snapshot.
void Cluster::start_following() {
    if (healed_) return;
    if (feed_faults_.is_routine && (feed_change() || !are_members_up()))
        return agenda_.in(milliseconds(200), [this] { start_following(); });
    feed_->start_following();
    if (feed_faults_.is_routine) agenda_.in(seconds(3), [this] { schedule(seconds(8), &Cluster::restart_one); });
}

bool Cluster::are_members_up() const {
    return std::ranges::all_of(serving(), [](const Post* post) {
        return post->machine->up() && !post->machine->stopping() && post->highest.value != 0;
    });
}

/// Restarts a random member cleanly if all members are up. With `crashes_once`, crashes one member, once per run.
void Cluster::restart_one() {
    if (!are_members_up() || verdict_.crashes != 0) return;
    const std::vector<Post*> members = serving();
    Machine& machine = *members[feed_faults_.random.below(members.size())]->machine;
    if (feed_faults_.crashes_once) return machine.crash(static_cast<Loss>(feed_faults_.random.below(3)));
    machine.stop([this, &machine] { restart_later(static_cast<std::uint32_t>(machine.place()), storm_.down_most); });
}

/// Returns the next admin call needed to create the followers' table or enable a feed, or nothing if all exist.
std::optional<port::AdminCall> Cluster::feed_change() const {
    const ledger::Agreed* agreed = newest();
    if (agreed == nullptr || access::table_named(*agreed, FeedClients::table) == nullptr) {
        port::CreateTable create{{kit::unsaid_table(), {}, FeedClients::table}};
        if (feed_->setup().is_serial)
            create.table.resolver = kit::serial_name;
        else if (feed_faults_.terms)
            name_terms(create, *feed_faults_.terms);
        create.table.ttl = Duration{0};
        if (feed_->setup().has_groups) create.table.group_by = "/";
        return create;
    }
    std::vector<std::string> names = feed_->setup().followed;
    if (plan_.rights) names.emplace_back(Users::table);
    for (const std::string& name : names)
        if (const port::Table* table = access::table_named(*agreed, name); table != nullptr && table->changes.us == 0)
            return port::AlterTable{name, {{"changes", kit::text(feed_faults_.retention.us / 1'000'000, "s")}}};
    return std::nullopt;
}

void Cluster::change_feed(port::AdminCall call) {
    Machine& machine = *posts_[feed_faults_.random.below(posts_.size())]->machine;
    if (feed_faults_.is_changing || !machine.up() || machine.stopping() || machine.paused_until() > agenda_.now())
        return;
    feed_faults_.is_changing = true;
    machine.administer({std::move(call)}, [this](const OwnedAnswer& answer) {
        trace_.note(agenda_.now(), "feed operator: ", static_cast<int>(answer.kind), " ", answer.failure.error.detail);
        feed_faults_.is_changing = false;
    });
}

void Cluster::tend_feeds() {
    if (feed_faults_.is_settled) return;
    if (auto change = feed_change()) change_feed(std::move(*change));
    agenda_.in(random_pause(feed_faults_.random, seconds(1)), [this] { tend_feeds(); });
}

void Cluster::switch_feed_off() {
    const std::vector<std::string>& followed = feed_->setup().followed;
    if (followed.empty()) return;
    change_feed(port::AlterTable{followed[feed_faults_.random.below(followed.size())], {{"changes", "0"}}, true});
}

void Cluster::drop_followed_table() {
    change_feed(port::DropTable{FeedClients::table});
}

void Cluster::judge_feed() {
    feed_faults_.is_settled = true;
    const std::vector<Post*> posts = serving();
    feed_->judge(std::vector<port::Table>(posts.front()->machine->node()->tables()), [&](const OwnedOrder& order) {
        return ask(*posts[feed_faults_.random.below(posts.size())]->machine, order);
    });
}

}  // namespace ashlar::sim
