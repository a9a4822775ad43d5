#include "slow_stage.h"

#include "kit/serial_entry.h"
#include "kit/text.h"

namespace ashlar::sim {

SlowStage::SlowStage(std::uint64_t seed, Sabotage sabotage) : random_(seed), network_(agenda_, trace_, storm_, seed) {
    // A disk operation takes two of these delays, so the largest values cause slow requests even in a healthy cluster.
    swarm_.lane_delay_max = microseconds(200 + static_cast<std::int64_t>(random_.below(1800)));
    storm_.link_delay_max = microseconds(100 + static_cast<std::int64_t>(random_.below(900)));
    swarm_.foggy = random_.below(3) * 250'000;
    swarm_.engine_settings = {{"memtable_bytes", "256KiB"},    {"log_segment_bytes", "64KiB"},
                              {"log_reserve_bytes", "4KiB"},   {"block_cache_bytes", "64KiB"},
                              {"disk_reserve_bytes", "64KiB"}, {"partitions", "16"}};
    start_machines(sabotage);
    wait(seconds(6));
}

void SlowStage::start_machines(Sabotage sabotage) {
    const std::size_t count = 3 + random_.below(3);
    const node::Identity usual;
    std::vector<Member> founders;
    for (std::size_t place = 0; place < count; ++place)
        founders.push_back(Member{NodeId{1 + place}, usual.datacentre, usual.rack, 1});
    Recipe recipe;
    recipe.engine = "lsm";
    recipe.sabotage = sabotage;
    const std::uint64_t founding_seed = random_.next();
    for (std::size_t place = 0; place < count; ++place) {
        Seat seat;
        seat.network = &network_;
        seat.name = kit::text("n", place);
        seat.seeds = {Network::background_address(0), Network::background_address(1)};
        seat.replication.replicas = 3;
        seat.expect = static_cast<std::uint32_t>(count);
        seat.node = founders[place].node;
        seat.founders = founders;
        seat.founding_seed = founding_seed;
        Reports reports;
        reports.crashed = [](Loss) {};
        reports.sync_failed = [] {};
        reports.complain = [this](const std::string& what) {
            if (trouble_.empty()) trouble_ = what;
        };
        machines_.push_back(std::make_unique<Machine>(agenda_, trace_, swarm_, recipe, random_.next(), reports, seat));
    }
    for (const auto& machine : machines_) machine->start();
}

OwnedAnswer SlowStage::administer(port::AdminRequest request, std::size_t via) {
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    at(via).administer(std::move(request), [answer](const OwnedAnswer& given) { *answer = given; });
    agenda_.run(agenda_.now() + seconds(15), [&answer] { return answer->has_value(); });
    if (!answer->has_value()) trouble_ = "an admin call was not answered";
    return answer->value_or(OwnedAnswer{});
}

void SlowStage::create_table(bool is_serial, const kit::SettingTexts& settings) {
    is_serial_ = is_serial;
    port::CreateTable call{{kit::unsaid_table(), {}, table}};
    if (is_serial) call.table.resolver = kit::serial_name;
    const OwnedAnswer made = administer({std::move(call)});
    if (!made.table) trouble_ = "the table was not created: " + made.failure.error.detail;
    if (!settings.empty() && !administer({port::AlterTable{table, settings, true}}).table)
        trouble_ = "the table was not altered";
    wait(seconds(2));
}

server::SlowReport SlowStage::report(const server::AskSlow& asked, const port::User& user) {
    const OwnedAnswer answer = administer({asked, {}, {}, user});
    if (!answer.slow) trouble_ = "there is no report: " + answer.failure.error.detail;
    return answer.slow.value_or(server::SlowReport{});
}

OwnedOrder SlowStage::draw_order(const Workload& workload) {
    const bool writes = random_.below(100) < workload.write_percent;
    const auto draw_item = [&] {
        OwnedItem item;
        item.key = kit::text("key-", random_.below(workload.keys));
        if (writes) item.value = "value";
        item.overwrite = writes && (workload.overwrites || is_serial_);
        return item;
    };
    OwnedOrder order;
    order.table = table;
    order.user = "shop";
    order.timeout = workload.timeout;
    order.consistency = random_.below(100) < workload.all_percent ? Consistency{Level::all, 0} : workload.level;
    if (writes) order.sync = Sync::always;
    if (random_.below(100) < workload.scan_percent) {
        order.call = port::Call::scan;
        order.sync = Sync::table_default;
        order.limit = 5;
    } else if (random_.below(100) < workload.batch_percent) {
        order.call = writes ? port::Call::multi_put : port::Call::multi_get;
        order.items = {draw_item(), draw_item(), draw_item()};
    } else {
        order.call = writes ? port::Call::put : port::Call::get;
        order.item = draw_item();
    }
    return order;
}

void SlowStage::send_next(const Workload& workload) {
    if (agenda_.now() >= clients_until_) {
        --clients_;
        return;
    }
    ++sent_;
    at(workload.only_via.value_or(random_.below(size())))
        .send(draw_order(workload), [this, &workload](const OwnedAnswer&) {
            agenda_.in(microseconds(static_cast<std::int64_t>(random_.below(40'000))),
                       [this, &workload] { send_next(workload); });
        });
}

void SlowStage::run(const Workload& workload, Duration length) {
    clients_until_ = agenda_.now() + length;
    for (clients_ = 0; clients_ < workload.clients;) {
        ++clients_;
        send_next(workload);
    }
    agenda_.run(clients_until_ + seconds(60), [this] { return clients_ == 0; });
    if (clients_ != 0) trouble_ = "a client has no response";
    agenda_.run(agenda_.now() + seconds(1));
}

void SlowStage::stall(std::size_t place, Duration length, Duration between) {
    agenda_.in(between, [this, place, length, between] {
        if (agenda_.now() >= clients_until_) return;
        at(place).pause(length);
        agenda_.in(length, [this, place, length, between] { stall(place, length, between); });
    });
}

}  // namespace ashlar::sim
