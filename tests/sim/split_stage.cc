#include "split_stage.h"

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::sim {

SplitStage::SplitStage(std::size_t nodes, std::uint64_t seed, Sabotage sabotage)
    : trace_(std::getenv("ASHLAR_SIM_VERBOSE") != nullptr), network_(agenda_, trace_, storm_, seed) {
    storm_.loss = seed % 2 * 30'000;
    storm_.duplication = seed % 3 * 30'000;
    swarm_.limits.convergence_target = seconds(10);
    swarm_.limits.tombstone_grace = seconds(10);
    swarm_.engine_settings = {{"memtable_bytes", "64KiB"},     {"log_segment_bytes", "16KiB"},
                              {"log_reserve_bytes", "4KiB"},   {"block_cache_bytes", "16KiB"},
                              {"disk_reserve_bytes", "64KiB"}, {"sweep_interval", "1s"},
                              {"l0_compact_tables", "2"},      {"partitions", "32"}};
    const node::Identity usual;
    std::vector<Member> founders;
    for (std::size_t place = 0; place < nodes; ++place)
        founders.push_back(Member{NodeId{1 + place}, usual.datacentre, usual.rack, 1});
    Recipe recipe;
    recipe.engine = "lsm";
    recipe.sabotage = sabotage;
    for (std::size_t place = 0; place < nodes; ++place) {
        Seat seat;
        seat.network = &network_;
        seat.name = kit::text("n", place);
        seat.seeds = {Network::background_address(0)};
        seat.expect = static_cast<std::uint32_t>(nodes);
        seat.node = founders[place].node;
        seat.founders = founders;
        seat.founding_seed = seed;
        Reports reports;
        reports.crashed = [](Loss) {};
        reports.sync_failed = [] {};
        reports.complain = [this, place](const std::string& what) { expect(false, kit::text("n", place, ": ", what)); };
        reports.intercepts = [this, place](const wire::Sender& sender, const wire::Message& message) {
            return intercepts && intercepts(place, sender.node, message);
        };
        machines_.push_back(
            std::make_unique<Machine>(agenda_, trace_, swarm_, recipe, seed * 100 + place, reports, seat));
    }
    for (const auto& machine : machines_) machine->start();
    wait(seconds(8));
}

bool SplitStage::wait_until(Duration most, const std::function<bool()>& is_so) {
    agenda_.run(agenda_.now() + most, is_so);
    return is_so();
}

void SplitStage::split(std::size_t count, bool is_cut) {
    for (std::size_t here = 0; here < count; ++here)
        for (std::size_t there = count; there < machines_.size(); ++there) {
            network_.cut(here, there, is_cut);
            network_.cut(there, here, is_cut);
        }
}

void SplitStage::expect(bool is_so, const std::string& what) {
    if (is_so) return;
    trace_.note(agenda_.now(), "COMPLAINT ", what);
    if (complaint_.empty()) complaint_ = what;
}

namespace {

OwnedAnswer await_answer(SplitStage& stage, const std::function<void(Answered)>& send) {
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    send([answer](const OwnedAnswer& given) { *answer = given; });
    stage.wait_until(seconds(15), [&answer] { return answer->has_value(); });
    OwnedAnswer lost;
    lost.kind = OwnedAnswer::Kind::lost;
    return answer->value_or(lost);
}

}  // namespace

OwnedAnswer SplitStage::administer(std::size_t place, port::AdminRequest order) {
    return await_answer(*this, [&](Answered answered) { at(place).administer(std::move(order), std::move(answered)); });
}

OwnedAnswer SplitStage::ask(std::size_t place, OwnedOrder order) {
    return await_answer(*this, [&](Answered answered) { at(place).send(std::move(order), std::move(answered)); });
}

OwnedAnswer SplitStage::create_table(std::size_t place, const std::string& name, View resolver,
                                     std::uint32_t replicas) {
    port::CreateTable order{{kit::unsaid_table(), {}, name}};
    if (!resolver.empty()) order.table.resolver = resolver;
    order.table.replication.replicas = replicas != 0 ? replicas : static_cast<std::uint32_t>(machines_.size());
    return administer(place, {std::move(order)});
}

bool SplitStage::has_table(std::size_t place, const std::string& name) {
    return std::ranges::count(at(place).agreed().tables, name, &port::Table::name) != 0;
}

std::string SplitStage::force_remove(std::size_t place, const Places& dead) {
    server::RingRequest request;
    request.action = server::RingRequest::Action::plan;
    request.allow = {"no-majority", "few-nodes", "data-loss", "full-disk"};
    for (const std::size_t one : dead) request.dead.push_back(at(one).name());
    const OwnedAnswer planned = administer(place, {server::ChangeRing{request}});
    expect(planned.ring.has_value(), "the plan is refused: " + planned.failure.error.detail);
    if (!planned.ring) return {};
    request.action = server::RingRequest::Action::commit;
    request.plan = planned.ring->plan;
    const OwnedAnswer committed = administer(place, {server::ChangeRing{request}});
    expect(committed.ring.has_value(), "the commit is refused: " + committed.failure.error.detail);
    return kit::joined(planned.ring->warnings);
}

void SplitStage::wait_for_move(std::size_t place) {
    expect(wait_until(seconds(120), [&] { return !at(place).moves(); }), "rebalancing does not finish");
    wait(seconds(2));
}

bool SplitStage::write(std::size_t place, const std::string& table, const Bytes& key, const Bytes& value, Level level) {
    OwnedOrder order;
    order.call = value.empty() ? port::Call::remove : port::Call::put;
    order.table = table;
    order.item.key = key;
    order.item.value = value;
    order.item.overwrite = true;
    order.consistency.level = level;
    return ask(place, std::move(order)).kind == OwnedAnswer::Kind::reply;
}

std::string SplitStage::read(std::size_t place, const std::string& table, const Bytes& key, Level level) {
    OwnedOrder order;
    order.table = table;
    order.item.key = key;
    order.consistency.level = level;
    const OwnedAnswer answer = ask(place, std::move(order));
    if (answer.kind != OwnedAnswer::Kind::reply) return kit::text("<", answer.failure.error.detail, ">");
    return kit::joined(answer.item.values);
}

}  // namespace ashlar::sim
