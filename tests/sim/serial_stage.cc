#include "serial_stage.h"

#include <algorithm>
#include <cstdlib>

#include "kit/clockwise.h"
#include "kit/serial_entry.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// Of a client: a node that is to lead first waits for each owner before it.
constexpr Duration stage_deadline = seconds(4);
/// For a vote, a comparison or a start, also after tries that have failed.
constexpr Duration stage_patience = seconds(15);

template <class... Kinds>
bool is_one_of(const wire::Message& message) {
    return (std::holds_alternative<Kinds>(message) || ...);
}

}  // namespace

SerialStage::SerialStage(Cast cast, Sabotage sabotage, bool verbose)
    : trace_(verbose), network_(agenda_, trace_, storm_, 1) {
    build(cast, sabotage);
    start_all();
    port::CreateTable order{{kit::unsaid_table(), {}, table}};
    order.table.resolver = kit::serial_name;
    order.table.replication.replicas = cast.owners;
    if (const auto made = administer({std::move(order)}).table) stored_as_.table = made->id;
    choose_key();
    wait(seconds(1));
    is_open_ = false;
    if (!read({0, all()})) complain("the table is not served");
}

void SerialStage::build(Cast cast, Sabotage sabotage) {
    swarm_.limits.convergence_target = seconds(3);
    swarm_.limits.tombstone_grace = seconds(10);
    swarm_.engine_settings = {{"memtable_bytes", "64KiB"},     {"log_segment_bytes", "16KiB"},
                              {"log_reserve_bytes", "4KiB"},   {"block_cache_bytes", "16KiB"},
                              {"disk_reserve_bytes", "64KiB"}, {"sweep_interval", "1s"},
                              {"l0_compact_tables", "2"},      {"partitions", "16"}};
    const std::size_t last = cast.owners + cast.newcomers;
    const node::Identity usual;
    // The voter with the lowest id proposes.
    std::vector<Member> founders{Member{NodeId{1}, usual.datacentre, usual.rack, 0}};
    for (std::size_t place = 0; place < cast.owners; ++place)
        founders.push_back(Member{NodeId{2 + place}, usual.datacentre, usual.rack, 1});
    Recipe recipe;
    recipe.engine = "lsm";
    recipe.sabotage = sabotage;
    for (std::size_t place = 0; place <= last; ++place) {
        Seat seat;
        seat.network = &network_;
        seat.name = kit::text("n", place);
        seat.seeds = {Network::background_address(0), Network::background_address(last)};
        seat.replication.replicas = cast.owners;
        seat.expect = cast.owners + 1;
        seat.replace_dead_node_after = seconds(1);
        seat.joins = place >= cast.owners && place != last;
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

/// One whose first owners are the machines 0, 1 and 2.
void SerialStage::choose_key() {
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

SerialStage::Places SerialStage::all() const {
    Places out;
    for (std::size_t place = 0; place < machines_.size(); ++place) out.insert(place);
    return out;
}

void SerialStage::complain(const std::string& what) {
    trace_.note(agenda_.now(), "COMPLAINT ", what);
    if (outcome_.trouble.empty()) outcome_.trouble = what;
}

bool SerialStage::wait_until(Duration most, const std::function<bool()>& is_so) {
    agenda_.run(agenda_.now() + most, is_so);
    return is_so();
}

// Messages

bool SerialStage::intercepts(std::size_t to, const wire::Sender& sender, const wire::Message& message) {
    const auto machine = std::ranges::find(machines_, sender.node, [](const auto& one) { return one->node_id(); });
    if (is_open_ || machine == machines_.end()) return false;
    const std::size_t from = (*machine)->place();
    const bool leads = via_ && via_->leader == from;
    // A node whose request no other one takes leads by itself.
    if (is_one_of<wire::SerialRequest>(message)) return true;
    if (is_one_of<wire::SerialRead>(message)) return !leads || !via_->reads.contains(to);
    if (is_one_of<wire::SerialWrite>(message)) {
        if (leads && via_->writes.contains(to)) return false;
        wire::FrameWriter writer(sender, wire::cluster_mark(node::Identity{}.cluster));
        writer.add(message);
        late_writes_[to].from = from;
        writer.take(late_writes_[to].frame);
        return true;
    }
    if (is_one_of<wire::GroupRequest, wire::HashRequest, wire::FetchRequest, wire::PushEntries>(message))
        return !comparing_.contains(from) || !comparing_.contains(to);
    if (is_one_of<wire::Prepare, wire::Accept>(message))
        return may_move_ != Move::arrived && (*machine)->moves() && move_at(**machine) == may_move_;
    return is_one_of<wire::PushState, wire::Decided>(message) && ignorant_.contains(to);
}

void SerialStage::deliver_late_write(std::size_t place) {
    const auto late = late_writes_.find(place);
    if (late == late_writes_.end()) return complain("no write is on its way");
    via_ = Via{late->second.from, {place}};
    network_.send(late->second.from, Network::link_address(place), port::Channel::link, late->second.frame);
    wait(milliseconds(100));
    via_.reset();
}

void SerialStage::compare(const Places& among) {
    trace_.note(agenda_.now(), "STAGE anti-entropy runs");
    comparing_ = among;
    wait(stage_patience);
    comparing_.clear();
    wait(milliseconds(100));
}

void SerialStage::copy(std::size_t from, std::size_t to) {
    trace_.note(agenda_.now(), "STAGE a copy is awaited");
    const Bytes entry = at(from).stored_under(stored_as_);
    comparing_ = {from, to};
    // A round first waits for the owners that do not answer.
    for (int waited = 0; waited < 200 && at(to).stored_under(stored_as_) != entry; ++waited) wait(seconds(1));
    if (at(to).stored_under(stored_as_) != entry) complain("the entry is not copied");
    comparing_.clear();
    wait(milliseconds(100));
}

void SerialStage::purge() {
    trace_.note(agenda_.now(), "STAGE a purge is awaited");
    comparing_ = all();
    const auto holds = [this](const auto& machine) { return !machine->stored_under(stored_as_).empty(); };
    // An engine drops it when it next writes its files anew, so it is given something to write.
    OwnedOrder filler;
    filler.call = port::Call::put;
    filler.item.value = Bytes(9'000, 'x');
    for (int waited = 0; waited < 100 && std::ranges::any_of(machines_, holds); ++waited) {
        filler.item.key = kit::text("filler-", waited);
        at(0).send(filler, [](const OwnedAnswer&) {});
        wait(seconds(1));
    }
    if (std::ranges::any_of(machines_, holds)) complain("the tombstone is not purged");
    comparing_.clear();
}

// The ring

OwnedAnswer SerialStage::administer(port::AdminRequest order) {
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    driver().administer(std::move(order), [answer](const OwnedAnswer& given) { *answer = given; });
    if (!wait_until(stage_patience, [&answer] { return answer->has_value(); })) return {};
    if ((*answer)->kind != OwnedAnswer::Kind::reply)
        complain("the operator is refused: " + (*answer)->failure.error.detail);
    return **answer;
}

void SerialStage::change_ring(port::RingRequest request) {
    trace_.note(agenda_.now(), "STAGE the ring changes");
    may_move_ = Move::planned;
    request.allow = {"few-nodes", "one-rack", "fewer-racks", "full-disk"};
    const OwnedAnswer planned = administer({port::ChangeRing{request}});
    if (request.action == port::RingRequest::Action::plan && planned.ring) {
        port::RingRequest commit;
        commit.action = port::RingRequest::Action::commit;
        commit.plan = planned.ring->plan;
        commit.allow = request.allow;
        administer({port::ChangeRing{commit}});
    }
    wait(seconds(1));
}

SerialStage::Move SerialStage::move_at(const Machine& machine) const {
    Move out = Move::arrived;
    for (const port::RingSpan& span : machine.move().spans) {
        if (span.first > stored_as_.token) break;
        out = span.layout == machine.move().former.size() ? Move::arrived
              : span.stage == port::MoveStage::settled    ? Move::planned
              : span.stage == port::MoveStage::joint      ? Move::joint
                                                          : Move::switched;
    }
    return out;
}

void SerialStage::let_move(Move until) {
    may_move_ = until;
    wait_until(stage_patience, [this, until] { return move_at(driver()) >= until; });
    wait(seconds(1));
    trace_.note(agenda_.now(), "STAGE the move may reach step ", static_cast<int>(until), " and is at ",
                static_cast<int>(move_at(driver())));
}

// Machines

void SerialStage::start_all() {
    // A start that is refused ends with an empty disk, and the next one is that of a new node.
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

void SerialStage::restart(const Places& places) {
    for (const std::size_t place : places) at(place).crash(Loss::everything);
    start_all();
}

// Clients

OwnedAnswer SerialStage::ask(const Via& via, OwnedOrder order) {
    order.table = table;
    if (order.item.key.empty()) order.item.key = key_;
    order.timeout = stage_deadline;
    trace_.note(agenda_.now(), "STAGE n", via.leader, " is asked, call ", static_cast<int>(order.call), " ",
                order.item.value);
    via_ = via;
    OwnedAnswer lost;
    lost.kind = OwnedAnswer::Kind::lost;
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    at(via.leader).send(std::move(order), [answer](const OwnedAnswer& given) { *answer = given; });
    wait_until(stage_patience, [&answer] { return answer->has_value(); });
    wait(milliseconds(100));  // for owners that were not needed
    via_.reset();
    const OwnedAnswer out = answer->value_or(lost);
    if (out.kind != OwnedAnswer::Kind::reply) wait(seconds(2));  // until nobody counts as silent any more
    trace_.note(agenda_.now(), "STAGE answer of kind ", static_cast<int>(out.kind), out.stored ? " stored " : " ",
                out.item.values.empty() ? out.failure.error.detail : out.item.values.front());
    return out;
}

void SerialStage::note_value(std::uint64_t value, const OwnedAnswer& answer) {
    if (value == 0) return;
    contexts_[value] = answer.item.context;
    if (!history_.note_token(value, answer.written.us))
        outcome_.anomaly = kit::text("value ", value, " has two tokens");
}

void SerialStage::get(const Via& via) {
    read(via);
}

void SerialStage::get_another(const Via& via) {
    const Ring& ring = driver().agreed().ring;
    OwnedOrder order;
    order.item.key = key_;
    while (ring.partition_of(driver().token_of(order.item.key)) == ring.partition_of(stored_as_.token))
        order.item.key += '+';
    ask(via, order);
}

bool SerialStage::read(const Via& via) {
    SerialCall call{agenda_.now() + microseconds(1)};
    const OwnedAnswer answer = ask(via, {});
    if (answer.kind != OwnedAnswer::Kind::reply) return false;
    call.end = agenda_.now();
    call.finds = SerialCall::Finds::expected;
    if (!answer.item.values.empty()) call.expected = std::strtoull(answer.item.values.front().c_str(), nullptr, 10);
    note_value(call.expected, answer);
    history_.add(call);
    return true;
}

OwnedOrder SerialStage::order_of(const Write& write) {
    OwnedOrder order;
    order.call = write.value == 0 ? port::Call::remove : write.expected ? port::Call::put_if : port::Call::put;
    if (write.value != 0) order.item.value = kit::text(write.value);
    order.item.has_context = write.expected.has_value();
    if (write.expected) order.item.context = contexts_[*write.expected];
    order.item.has_ttl = write.ttl.us != 0;
    order.item.ttl = write.ttl;
    const auto ms = static_cast<std::uint64_t>(driver().wall().us / 1000);
    for (std::size_t i = 0; i < 6; ++i) order.request.bytes[i] = static_cast<std::uint8_t>(ms >> (40 - 8 * i));
    order.request.bytes[6] = ++requests_;
    return order;
}

void SerialStage::send(const Via& via, const Write& write, const OwnedOrder& order) {
    SerialCall call{agenda_.now() + microseconds(1)};
    if (write.expected) call.finds = SerialCall::Finds::expected;
    call.expected = write.expected.value_or(0);
    call.writes = true;
    call.value = write.value;
    if (write.ttl.us != 0) history_.expires(write.value);
    const OwnedAnswer answer = ask(via, order);
    if (answer.kind == OwnedAnswer::Kind::reply) {
        call.end = agenda_.now();
        call.writes = answer.stored;
        if (answer.stored) note_value(write.value, answer);
        if (!answer.stored) call.finds = SerialCall::Finds::another;
    }
    history_.add(call);
}

void SerialStage::write(const Via& via, const Write& write) {
    send(via, write, order_of(write));
}

OwnedOrder SerialStage::repeat(const Via& via, const Write& write) {
    const OwnedOrder first_try = order_of(write);
    OwnedOrder again = first_try;
    again.repeated = true;
    send(via, write, again);
    return first_try;
}

void SerialStage::arrive(const Via& via, const OwnedOrder& first_try) {
    ask(via, first_try);
}

SerialStage::Outcome SerialStage::end() {
    is_open_ = true;
    wait(seconds(2));
    bool is_read = false;
    for (int tries = 0; tries < 10 && !is_read; ++tries) {
        wait(seconds(2));
        is_read = read({driver().place(), all()});
    }
    if (!is_read) complain("the key is not read after the play");
    if (const std::string fault = history_.fault(); !fault.empty()) outcome_.anomaly = "no order explains " + fault;
    outcome_.trace_hash = trace_.hash();
    return outcome_;
}

}  // namespace ashlar::sim
