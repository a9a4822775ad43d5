#include "key_stage.h"

#include <algorithm>

#include "kit/clockwise.h"
#include "kit/text.h"

namespace ashlar::sim {

KeyStage::KeyStage(Cast cast, Sabotage sabotage, bool verbose)
    : trace_(verbose), cast_(cast), network_(agenda_, trace_, storm_, 1) {
    build(cast, sabotage);
    start_all();
}

void KeyStage::begin(port::CreateTable order) {
    order.table.replication.replicas = cast_.owners;
    if (cast_.has_feed) order.table.changes = seconds(86'400);
    if (const auto made = administer({std::move(order)}).table) stored_as_.table = made->id;
    choose_key();
    wait(seconds(1));
    is_open_ = false;
}

void KeyStage::build(Cast cast, Sabotage sabotage) {
    storm_.link_delay_max = cast.link_delay_max;
    swarm_.limits.convergence_target = seconds(3);
    swarm_.limits.tombstone_grace = seconds(10);
    if (!cast.has_hints) swarm_.limits.hint_bytes = 0;
    swarm_.limits.context_actors = cast.context_actors;
    swarm_.limits.tracked_keys_most = cast.tracked_keys_most;
    swarm_.engine_settings = {{"memtable_bytes", "64KiB"},     {"log_segment_bytes", "16KiB"},
                              {"log_reserve_bytes", "4KiB"},   {"block_cache_bytes", "16KiB"},
                              {"disk_reserve_bytes", "64KiB"}, {"sweep_interval", "1s"},
                              {"l0_compact_tables", "2"},      {"partitions", "16"}};
    const std::size_t last = cast.owners + cast.newcomers;
    const node::Identity usual;
    // The member with the lowest ID proposes the steps of ring changes, so give that ID to the last machine.
    std::vector<Member> founders{Member{NodeId{1}, usual.datacentre, usual.rack, 0}};
    for (std::size_t place = 0; place < cast.owners; ++place)
        founders.push_back(Member{NodeId{2 + place}, usual.datacentre, usual.rack, 1});
    Recipe recipe;
    recipe.engine = "lsm";
    recipe.resolver = cast.resolver;
    recipe.sabotage = sabotage;
    recipe.has_feed_files = cast.has_feed;
    for (std::size_t place = 0; place <= last; ++place) {
        Seat seat;
        seat.network = &network_;
        seat.name = kit::text("n", place);
        seat.seeds = {Network::background_address(0), Network::background_address(last)};
        seat.replication.replicas = cast.owners;
        seat.expect = cast.owners + 1;
        seat.replace_dead_node_after = seconds(1);
        seat.joins = place >= cast.owners && place != last;
        seat.gossips_large = cast.gossips_large;
        if (seat.joins && cast.has_one_new_machine) {
            seat.machine = "box";
            seat.machine_nodes = cast.newcomers;
        }
        if (!seat.joins) {
            seat.node = NodeId{place == last ? 1 : 2 + place};
            seat.founders = founders;
            for (std::size_t other = 0; other < cast.owners; ++other) seat.founders_places.push_back(other);
            seat.founders_places.insert(seat.founders_places.begin(), last);
        }
        Reports reports;
        reports.crashed = [](Loss) {};
        reports.sync_failed = [] {};
        reports.complain = [this, place](const std::string& what) { complain(kit::text("n", place, ": ", what)); };
        reports.intercepts = [this, place](const wire::Sender& sender, const wire::Message& message) {
            return intercepts(place, sender, message);
        };
        machines_.push_back(std::make_unique<Machine>(agenda_, trace_, swarm_, recipe, 1 + place, reports, seat));
    }
}

/// Chooses a key whose preference list begins with the machines 0, 1 and 2, in this order.
void KeyStage::choose_key() {
    const Ring& ring = driver().agreed().ring;
    for (int number = 0; number < 1000; ++number) {
        key_ = kit::text("seat-", number);
        stored_as_ = EntryKey{driver().token_of(key_), stored_as_.table, key_};
        const std::vector<std::size_t> walk = kit::clockwise(ring, stored_as_.token);
        const auto is_in_place = [&](std::size_t place) {
            return ring.members[walk[place]].node == at(place).node_id();
        };
        if (is_in_place(0) && is_in_place(1) && is_in_place(2)) return;
    }
    complain("no key has its owners in the order of their places");
}

KeyStage::Places KeyStage::all() const {
    Places out;
    for (std::size_t place = 0; place < machines_.size(); ++place) out.insert(place);
    return out;
}

void KeyStage::complain(const std::string& what) {
    trace_.note(agenda_.now(), "COMPLAINT ", what);
    if (outcome_.trouble.empty()) outcome_.trouble = what;
}

bool KeyStage::wait_until(Duration most, const std::function<bool()>& is_so) {
    agenda_.run(agenda_.now() + most, is_so);
    return is_so();
}

// Control of messages

bool KeyStage::intercepts(std::size_t to, const wire::Sender& sender, const wire::Message& message) {
    const auto machine = std::ranges::find(machines_, sender.node, [](const auto& one) { return one->node_id(); });
    if (is_open_ || machine == machines_.end()) return false;
    const std::size_t from = (*machine)->place();
    if (wire::holds_one_of<wire::GroupRequest, wire::HashRequest, wire::FetchRequest, wire::PushEntries>(message))
        return !comparing_.contains(from) || !comparing_.contains(to);
    if (wire::holds_one_of<wire::Prepare, wire::Accept>(message) && may_move_ != Move::arrived && (*machine)->moves() &&
        move_at(**machine) == may_move_)
        return true;
    const bool is_write = wire::holds_one_of<serial::SerialWrite, wire::WriteRequest>(message);
    if ((is_write && late_receiver_ == to) || !holds_back(from, to, message)) return false;
    if (!is_write) return true;
    wire::FrameWriter writer(sender, wire::cluster_mark(node::Identity{}.cluster));
    writer.add(message);
    late_writes_[to].from = from;
    writer.take(late_writes_[to].frame);
    return true;
}

void KeyStage::deliver_late_write(std::size_t place) {
    const auto late = late_writes_.find(place);
    if (late == late_writes_.end()) return complain("no write is on its way");
    late_receiver_ = place;
    network_.send(late->second.from, Network::link_address(place), port::Channel::link, late->second.frame);
    wait(milliseconds(100));
    late_receiver_.reset();
}

void KeyStage::compare(const Places& among) {
    trace_.note(agenda_.now(), "STAGE anti-entropy runs");
    comparing_ = among;
    wait(patience);
    comparing_.clear();
    wait(milliseconds(100));
}

void KeyStage::copy(std::size_t from, std::size_t to) {
    trace_.note(agenda_.now(), "STAGE a copy is awaited");
    const Bytes entry = at(from).stored_under(stored_as_);
    comparing_ = {from, to};
    // This can take long, because an anti-entropy round first waits for the replicas that it cannot reach.
    for (int waited = 0; waited < 200 && at(to).stored_under(stored_as_) != entry; ++waited) wait(seconds(1));
    if (at(to).stored_under(stored_as_) != entry) complain("the entry is not copied");
    comparing_.clear();
    wait(milliseconds(100));
}

// Control of ring changes

OwnedAnswer KeyStage::ask_driver(port::AdminRequest order) {
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    driver().administer(std::move(order), [answer](const OwnedAnswer& given) { *answer = given; });
    return wait_until(patience, [&answer] { return answer->has_value(); }) ? **answer : OwnedAnswer{};
}

OwnedAnswer KeyStage::administer(port::AdminRequest order) {
    OwnedAnswer answer = ask_driver(std::move(order));
    if (answer.kind != OwnedAnswer::Kind::reply) complain("the operator is refused: " + answer.failure.error.detail);
    return answer;
}

void KeyStage::change_ring(server::RingRequest request) {
    trace_.note(agenda_.now(), "STAGE the ring changes");
    may_move_ = Move::planned;
    request.allow = {"few-nodes", "one-rack", "fewer-racks", "full-disk", "few-machines", "lost-writes"};
    const OwnedAnswer planned = administer({server::ChangeRing{request}});
    if (request.action == server::RingRequest::Action::plan && planned.ring) {
        server::RingRequest commit;
        commit.action = server::RingRequest::Action::commit;
        commit.plan = planned.ring->plan;
        commit.allow = request.allow;
        administer({server::ChangeRing{commit}});
    }
    wait(seconds(1));
}

KeyStage::Move KeyStage::move_at(const Machine& machine) const {
    Move out = Move::arrived;
    for (const port::RingSpan& span : machine.move().spans) {
        if (span.first > stored_as_.token) break;
        out = span.layout == machine.move().former.size() ? Move::arrived
              : span.stage == port::MoveStage::stable     ? Move::planned
              : span.stage == port::MoveStage::joint      ? Move::joint
                                                          : Move::switched;
    }
    return out;
}

void KeyStage::let_move(Move until) {
    may_move_ = until;
    wait_until(patience, [this, until] { return move_at(driver()) >= until; });
    wait(seconds(1));
    trace_.note(agenda_.now(), "STAGE the move may reach step ", static_cast<int>(until), " and is at ",
                static_cast<int>(move_at(driver())));
}

// Control of machines

void KeyStage::start_all() {
    // Try repeatedly: if a node refuses to start, its disk is replaced and the next attempt starts a new node.
    const auto is_in = [](const auto& machine) {
        return machine->up() && (machine->joins() || machine->agreed().epoch().value != 0);
    };
    for (int waited = 0; waited < 60 && !std::ranges::all_of(machines_, is_in); ++waited) {
        for (const auto& machine : machines_) machine->start();
        wait(seconds(1));
    }
    if (!std::ranges::all_of(machines_, is_in)) complain("a node does not start");
    wait(seconds(4));
}

void KeyStage::restart(const Places& places) {
    for (const std::size_t place : places) at(place).crash(Loss::everything);
    start_all();
}

}  // namespace ashlar::sim
