// Cluster: faults end, and everything that was promised is looked for.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"
#include "largest_requests.h"
#include "member/down_verdict.h"

namespace ashlar::sim {
namespace {

/// Several times what the slowest detector and the longest pause between two tries of a hint need, and what a node
/// whose lanes are slow takes to lead a round for each of some hundred partitions of three tables.
constexpr Duration settle_within = seconds(600);
/// Where one asks for its past, and is not answered, twice.
constexpr Duration started_within = seconds(20);
/// The slowest detector's promise, and as long again for the word of a second witness to go round.
constexpr Duration dead_within = seconds(20);
constexpr Duration alive_within = seconds(10);

std::vector<Bytes> sorted(std::vector<Bytes> values) {
    std::sort(values.begin(), values.end());
    return values;
}

}  // namespace

OwnedAnswer Cluster::ask(Machine& machine, const OwnedOrder& order) {
    std::optional<OwnedAnswer> got;
    // Bounds may be drawn so small that background work fills them for a while: so do the hints for what an earlier
    // try left undone, which is why each try waits longer than the one before.
    for (int tries = 0; tries < 50 && !(got && got->kind == OwnedAnswer::Kind::reply); ++tries) {
        if (got && got->failure.error.code != Code::overloaded) break;
        if (got) agenda_.run(agenda_.now() + milliseconds(std::min(200 * tries, 2'000)));
        got.reset();
        machine.send(order, [&got](const OwnedAnswer& answer) { got = answer; });
        agenda_.run(agenda_.now() + seconds(10), [&got] { return got.has_value(); });
        if (!got) break;
    }
    if (got) return *got;
    complain("an order was not answered after the faults had ended");
    OwnedAnswer none;
    none.kind = OwnedAnswer::Kind::lost;
    return none;
}

void Cluster::heal() {
    trace_.note(agenda_.now(), "faults end");
    healed_ = true;
    away_.reset();
    town_->closed = true;
    network_->heal();
    for (auto& post : posts_) post->machine->heal();
    // A rolled-back node has forgotten its votes. If another node is down too, that one may be the only witness.
    const auto down = std::ranges::count_if(posts_, [](const auto& post) { return !post->machine->up(); });
    posts_[unlucky_]->machine->await_witnesses(down > 1);
    Instant awake = agenda_.now();
    for (auto& post : posts_) awake = std::max(awake, post->machine->paused_until());
    agenda_.run(awake + seconds(8));
    if (wrong()) return;
    // What waits in memory is lost once more.
    for (auto& post : posts_) {
        if (feed_faults_.is_routine) break;
        if (persistent_ && post->machine->up() && (random_.one_in(3) || post->machine->writes_stopped()))
            post->machine->crash(static_cast<Loss>(random_.below(3)));
    }
    agenda_.run(agenda_.now() + seconds(2));
    posts_[unlucky_]->machine->await_witnesses(false);
    start_all();
    quiet_since_ = agenda_.now();
    if (wrong() || !settle()) return;
    if (serial_ && feed_) {
        agenda_.run(std::max(agenda_.now(), serial_->last_late_try()));
        judge_feed();
    }
    if (wrong()) return;
    if (serial_ && plan_.quotas) check_quotas();
    if (serial_) return judge_serial();
    model_->converged();
    compare_tables();
    compare_unread();
    if (!wrong() && feed_) judge_feed();
    if (wrong()) return;
    auto first = read_all(Consistency{Level::all, 0}, false);
    if (wrong()) return;
    if (feed_) return verify_writes();  // The remaining checks do not concern feeds.
    agenda_.run(agenda_.now() + seconds(3));
    auto second = read_all(Consistency{Level::all, 0}, false);
    if (!wrong() && !ttls() && first != second) complain("two reads at level all differ");
    if (!wrong()) compare_replicas();
    if (!wrong() && plan_.quotas) check_quotas();
    if (!wrong() && plan_.groups) compare_lists();
    if (!wrong()) read_all(Consistency{Level::one, 0}, true);
    if (!wrong() && plan_.read_errors) check_read_errors();
    if (!wrong() && storm_.silent_loss) lose_key_silently();
    if (!wrong() && plan_.groups) let_owner_miss_writes();
    if (!wrong() && plan_.machines) let_machine_die();
    if (!wrong()) let_one_die();
    if (!wrong()) let_two_return();
    if (!wrong()) verify_memory();
    if (!wrong()) verify_writes();
}

void Cluster::start_all() {
    const auto all_up = [this] {
        for (std::uint32_t i = 0; i < posts_.size(); ++i)
            if (!posts_[i]->machine->up() && !is_away(i)) return false;
        return true;
    };
    const Instant until = agenda_.now() + started_within;
    while (!all_up() && !wrong() && agenda_.now() < until) {
        // Again on a disk that its operator replaced, if the first start was refused.
        for (std::uint32_t i = 0; i < posts_.size(); ++i)
            if (!is_away(i)) posts_[i]->machine->start();
        agenda_.run(agenda_.now() + milliseconds(500), all_up);
    }
    if (!all_up()) complain("a machine is down after the faults have ended");
}

bool Cluster::settle() {
    Instant until = agenda_.now() + settle_within;
    while (!wrong() && agenda_.now() < until) {
        agenda_.run(agenda_.now() + seconds(1));
        tend_disks();
        resume_ring();
        // What a stand-in alone holds reaches an owner with its hint: only rounds behind that prove anything of it.
        if (hints_owed()) quiet_since_ = agenda_.now();
        std::string what = unsettled();
        if (what.empty()) what = damage();
        if (what.empty()) return !wrong();
        trace_.note(agenda_.now(), "not yet: ", what);
        // Clients that poll once a second could otherwise have a request in flight at every check.
        if (until - agenda_.now() < Duration{settle_within.us / 2}) agenda_.run(agenda_.now() + milliseconds(137));
    }
    if (wrong()) return false;
    std::string problems;
    for (const auto& post : posts_) {
        if (!post->machine->up()) continue;
        const std::string problem = post->machine->node()->facts().problem;
        if (!problem.empty()) problems += kit::text("; n", post->machine->place(), " says: ", problem);
    }
    complain(kit::text(settle_within.us / 1'000'000, " s after the faults have ended ", unsettled(), problems));
    return false;
}

bool Cluster::hints_owed() const {
    for (const auto& post : serving()) {
        if (!post->machine->up()) continue;
        for (const auto& [owner, account] : post->machine->node()->facts().hints)
            if (account.entries != 0) return true;
    }
    return false;
}

std::string Cluster::unsettled() const {
    if (watch_.state == TableWatch::State::changing) return kit::text("table ", watch_.name, " is being changed");
    if (rival_busy_) return kit::text("table ", rival_, " is being changed");
    if (users_.is_changing) return "rights are being changed";
    if (isolation_.changes_quota || isolation_.changes_protection) return "a table's settings are being changed";
    if (feed_ && (feed_faults_.is_changing || feed_change())) return "a change feed is not switched on";
    if (const std::string moves = moving(); !moves.empty()) return moves;
    if (buried_ && is_to_be_given_up(*serving().front()->machine))
        return kit::text("n", *buried_, " is still a member");
    const std::vector<Post*> posts = serving();
    for (const Post* post : posts) {
        const Machine& machine = *post->machine;
        if (!machine.up()) return kit::text("n", machine.place(), " is down");
        node::Facts facts = machine.node()->facts();
        if (facts.epoch.value == 0) return kit::text("n", machine.place(), " is in no ring: ", facts.problem);
        if (machine.node()->ring().epoch != agreed_.rbegin()->first ||
            facts.epoch != posts.front()->machine->agreed().epoch())
            return kit::text("n", machine.place(), " is still in epoch ", facts.epoch.value);
        std::size_t alive = 0;
        for (const member::MemberStatus& standing : facts.standings) {
            // The name of a machine whose disk was replaced lingers under the id it had.
            if (machine.node()->ring().member(standing.entry->node) == nullptr) continue;
            if (standing.state == PeerState::alive || standing.state == PeerState::slow)
                ++alive;
            else
                return kit::text("n", machine.place(), " believes ", standing.entry->name, " to be ",
                                 standing.state == PeerState::down ? "down" : "suspect");
        }
        if (alive != posts.size()) return kit::text("n", machine.place(), " knows of ", alive, " nodes");
        for (const auto& [owner, account] : facts.hints) {
            if (account.entries != 0)
                return kit::text("n", machine.place(), " owes ", account.entries, " hints to ",
                                 kit::hex16(owner.value));
            if (account.missed_partitions != 0)
                return kit::text("n", machine.place(), " notes that ", kit::hex16(owner.value), " misses writes in ",
                                 account.missed_partitions, " partitions");
        }
        for (const repair::Convergence::Table& table : facts.convergence.tables) {
            if (table.never_proven != 0 || agenda_.now() - quiet_since_ <= table.oldest)
                return kit::text("n", machine.place(), " holds partitions of table ", table.table.value,
                                 " whose replicas were not proven equal since: ", table.never_proven, " of ",
                                 table.partitions, " never, the oldest ", table.oldest.us, " us ago; ",
                                 facts.convergence.rounds_failed, " of ", facts.convergence.rounds,
                                 " rounds failed: ", facts.convergence.problem);
        }
        if (machine.gaps_milli() != 0)
            return kit::text("n", machine.place(), " does not answer for ", machine.gaps_milli(),
                             " of 1000 tokens, which it owns: ", facts.convergence.problem);
        if (facts.requests_in_flight != 0)
            return kit::text(facts.requests_in_flight, " orders wait on n", machine.place());
        if (facts.reserved_bytes != 0)
            return kit::text("n", machine.place(), " has reserved ", facts.reserved_bytes, " bytes");
    }
    return {};
}

std::vector<Cluster::Place> Cluster::places() const {
    std::vector<Place> out;
    for (std::uint32_t i = 0; i < swarm_.all_keys(); ++i) {
        std::string key = swarm_.key(i);
        out.push_back(Place{"default/" + key, "default", key});
        if (watch_.state == TableWatch::State::live) out.push_back(Place{watch_.prefix() + key, watch_.name, key});
        for (const SteadyTable& table : town_->tables) out.push_back(Place{table.name + "/" + key, table.name, key});
    }
    return out;
}

std::vector<Bytes> Cluster::read_from(const Place& place, std::size_t at, const Consistency& consistency) {
    OwnedOrder order;
    order.table = place.table;
    order.item.key = place.key;
    order.consistency = consistency;
    order.strict = true;
    Instant invoked = agenda_.now();
    OwnedAnswer answer = ask(*serving()[at]->machine, order);
    if (wrong()) return {};
    if (answer.kind != OwnedAnswer::Kind::reply) {
        complain("a read fails after the faults have ended: " + answer.failure.error.detail);
        return {};
    }
    // Everybody is asked, or (level one, when the owners are equal) anybody knows it all.
    town_->show(place.name, answer.item.values, invoked, Reach{storm_.replicas + 1, {}});
    return sorted(std::move(answer.item.values));
}

std::map<std::string, std::vector<Bytes>> Cluster::read_all(const Consistency& consistency, bool by_each) {
    std::map<std::string, std::vector<Bytes>> out;
    for (const Place& place : places()) {
        std::size_t chosen = random_.below(serving().size());
        for (std::size_t at = 0; at < serving().size() && !wrong(); ++at) {
            if (by_each || at == chosen) out[place.name] = read_from(place, at, consistency);
        }
    }
    return out;
}

std::string Cluster::difference(const Place& place) {
    // What one clock has seen expire and another has not is the same by the one that is ahead.
    WallTime wall = town_->wall_high(Instant{0}, agenda_.now());
    std::optional<Machine::Held> first;
    for (const Post* post : serving()) {
        auto held = post->machine->held(place.table, place.key, wall);
        if (!held) return "a replica cannot be read: " + held.error().detail;
        if (!held->owner) continue;
        held->values = sorted(std::move(held->values));
        if (!first) first = *held;
        // An expired value leaves its tombstone when it is next compacted, at each owner in its own time.
        bool same = ttls() ? first->values == held->values : first->entry == held->entry;
        // A tombstone that may go leaves when it is next compacted, too.
        const bool bare = first->values.empty() && held->values.empty();
        same = same || (bare && (first->entry.empty() || held->entry.empty()));
        if (!same)
            return kit::text("two replicas of ", place.key, " differ: n", post->machine->place(), " holds ",
                             held->entry.size(), " bytes, another ", first->entry.size());
    }
    return {};
}

/// Anti-entropy alone has made them equal: nobody has read anything yet.
void Cluster::compare_unread() {
    for (const Place& place : places()) {
        std::string what = difference(place);
        if (what.empty()) continue;
        ++verdict_.differing;
        return complain("before it is read " + what);
    }
}

void Cluster::compare_replicas() {
    // A repair is refused by a machine that has no room for it just then; what was read once more is repaired once
    // more.
    constexpr int readings = 10;
    for (const Place& place : places()) {
        std::string what = difference(place);
        for (int i = 0; i < readings && !what.empty() && !wrong(); ++i) {
            trace_.note(agenda_.now(), "not yet: ", what);
            read_from(place, random_.below(serving().size()), Consistency{Level::all, 0});
            agenda_.run(agenda_.now() + seconds(1));
            what = difference(place);
        }
        if (wrong()) return;
        if (!what.empty()) return complain(what);
    }
}

std::size_t Cluster::think_down(const Machine& who) const {
    std::size_t out = 0;
    for (const Post* post : serving()) {
        if (post->machine.get() == &who) continue;
        for (const member::MemberStatus& standing : post->machine->node()->facts().standings)
            if (standing.entry->node == who.node_id() && standing.state == PeerState::down) ++out;
    }
    return out;
}

/// For a complaint: what each of the others makes of it.
std::string Cluster::verdicts_on(const Machine& who) const {
    std::string out;
    for (const Post* post : serving()) {
        if (post->machine.get() == &who) continue;
        for (const member::MemberStatus& standing : post->machine->node()->facts().standings) {
            if (standing.entry->node != who.node_id()) continue;
            out += kit::text("; to n", post->machine->place(), " it is ", member::name_of(standing.state),
                             ", by itself ", member::name_of(standing.own.state), " (", standing.own.level_milli,
                             "), and ", standing.accusers.size(), " accuse it");
        }
    }
    return out;
}

/// In some clusters: with no other fault about, a dead machine is found dead in time, and one that is back alive.
void Cluster::let_one_die() {
    if (serving().size() < 3 || !persistent_ || !more_.one_in(4)) return;
    auto place = static_cast<std::uint32_t>(more_.below(storm_.nodes));
    if (buried_ == place) place = (place + 1) % storm_.nodes;
    Machine& machine = *posts_[place]->machine;
    away_ = place;
    machine.crash(Loss::nothing);
    // How fast somebody else's detector is the contract suite asks.
    const bool is_ours = !is_outside(PluginKind::failure_detector, plan_.recipe.detector);
    const Duration within = is_ours ? dead_within : settle_within;
    agenda_.run(agenda_.now() + within, [&] { return think_down(machine) == serving().size() - 1; });
    if (think_down(machine) != serving().size() - 1)
        return complain(kit::text("n", place, " is dead for ", within.us / 1'000'000, " s and not all say so",
                                  verdicts_on(machine)));
    away_.reset();
    machine.start();
    const auto back = [&] { return machine.up() && think_down(machine) == 0; };
    agenda_.run(agenda_.now() + alive_within, back);
    if (!back())
        return complain(kit::text("n", place, " is back for ", alive_within.us / 1'000'000, " s and thought dead",
                                  verdicts_on(machine)));
}

void Cluster::verify_memory() {
    Machine& machine = *serving()[plan_.seed % serving().size()]->machine;
    const auto ask_machine = [&](const OwnedOrder& order) { return ask(machine, order); };
    if (const auto failure = try_largest_requests(swarm_.limits, ask_machine)) return complain(*failure);
    const auto holds_none = [](const Post* post) { return post->machine->node()->facts().reserved_bytes == 0; };
    // A replica that was asked in addition to the quorum may still be reading.
    for (int second = 0; !std::ranges::all_of(serving(), holds_none); ++second) {
        if (second == 60) return complain("an idle node keeps a reservation of memory");
        agenda_.run(agenda_.now() + seconds(1));
    }
}

void Cluster::verify_writes() {
    for (Post* post : serving()) {
        OwnedOrder order;
        order.call = port::Call::put;
        order.item.key = kit::text("the last one of n", post->machine->place());
        order.item.value = "still writable";
        order.consistency = Consistency{Level::all, 0};
        order.request.bytes.fill(
            static_cast<std::uint8_t>(post->machine->place() + 1));  // asked again, it is one write
        OwnedAnswer put = ask(*post->machine, order);
        if (wrong()) return;
        if (put.kind != OwnedAnswer::Kind::reply)
            return complain("a write fails after the faults have ended: " + put.failure.error.detail);
    }
    for (Post* post : serving()) {
        bool stopped = false;
        post->machine->stop([&stopped] { stopped = true; });
        agenda_.run(agenda_.now() + seconds(10), [&stopped] { return stopped; });
        if (!stopped) return complain("a node does not stop when asked");
    }
}

}  // namespace ashlar::sim
