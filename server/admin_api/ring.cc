// The admin method change_ring, which covers plans, the progress of a rebalancing and capacity advice.
#include <algorithm>
#include <charconv>

#include "server/admin_api/capacity_advice.h"
#include "server/admin_api/method_kinds.h"
#include "server/planning/ring_request.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

thrift::PlannedNode described(const PlannedNode& from) {
    thrift::PlannedNode out;
    out.node = kit::hex16(from.node.value);
    out.name = from.name;
    out.datacentre = from.datacentre;
    out.rack = from.rack;
    if (!from.machine.empty()) out.__set_machine(from.machine);
    out.held_now_ppm = static_cast<std::int32_t>(from.held_now);
    out.held_then_ppm = static_cast<std::int32_t>(from.held_then);
    out.receives_ppm = static_cast<std::int32_t>(from.receives);
    out.gives_ppm = static_cast<std::int32_t>(from.gives);
    out.receives_bytes = static_cast<std::int64_t>(from.receives_bytes);
    out.disk_used_then_bytes = static_cast<std::int64_t>(from.disk_used_then);
    out.disk_bytes = static_cast<std::int64_t>(from.disk_bytes);
    out.load_now_ppm = static_cast<std::int32_t>(from.load_now);
    out.load_then_ppm = static_cast<std::int32_t>(from.load_then);
    out.data_now_bytes = static_cast<std::int64_t>(from.data_now);
    out.data_then_bytes = static_cast<std::int64_t>(from.data_then);
    return out;
}

thrift::HotKey described(const HotKeyReport& from) {
    thrift::HotKey out;
    out.table = from.table;
    out.key = from.key;
    out.key_goes_on = from.cut;
    out.share_milli = static_cast<std::int32_t>(from.share_milli);
    out.partition_milli = static_cast<std::int32_t>(from.load_milli);
    out.nodes = from.nodes;
    return out;
}

thrift::Survival described(const Survival& from) {
    thrift::Survival out;
    out.nodes = static_cast<std::int32_t>(from.nodes);
    out.racks = static_cast<std::int32_t>(from.racks);
    if (from.machines) out.__set_machines(static_cast<std::int32_t>(*from.machines));
    return out;
}

/// Validates and converts the capacity rules, so that a typing error does not produce absurd advice.
Result<void> read_capacity_rules(const thrift::CapacityRules& from, CapacityRules& into) {
    constexpr std::int32_t day_s = 24 * 3600;
    const auto within = [](std::int32_t value, std::int32_t least, std::int32_t most) {
        return least <= value && value <= most;
    };
    if (!within(from.load_percent, 1, 100) || !within(from.disk_percent, 1, 100))
        return fail(Code::invalid_request, kit::text("the load and disk targets must be from 1 to 100 %, not ",
                                                     from.load_percent, " and ", from.disk_percent));
    if (from.requests < 0 || from.disk_reads < 0 || !within(from.least, 0, 4096))
        return fail(Code::invalid_request, "a target rate or the minimum number of nodes is out of range");
    if (!within(from.short_for_s, 1, day_s) || !within(from.ample_for_s, 1, 2 * day_s) ||
        !within(from.machine_time_s, 0, day_s))
        return fail(Code::invalid_request, "waiting times must be from 1 s to 24 h (48 h for scaling down)");
    into.load_milli = static_cast<std::uint32_t>(from.load_percent) * 10;
    into.disk_milli = static_cast<std::uint32_t>(from.disk_percent) * 10;
    into.requests = static_cast<std::uint32_t>(from.requests);
    into.disk_reads = static_cast<std::uint32_t>(from.disk_reads);
    into.least = static_cast<std::uint32_t>(from.least);
    into.short_for = seconds(from.short_for_s);
    into.ample_for = seconds(from.ample_for_s);
    into.machine_time = seconds(from.machine_time_s);
    return {};
}

Result<void> read_ring_request(const thrift::ChangeRingRequest& from, RingRequest& into) {
    using Action = RingRequest::Action;
    constexpr std::pair<View, Action> actions[] = {
        {"status", Action::status},   {"plan", Action::plan},     {"commit", Action::commit}, {"pause", Action::pause},
        {"resume", Action::resume},   {"cancel", Action::cancel}, {"advice", Action::advice}, {"note", Action::note},
        {"targets", Action::targets}, {"claims", Action::claims}};
    const auto action = std::ranges::find(actions, View(from.action), &std::pair<View, Action>::first);
    if (action == std::end(actions))
        return fail(Code::invalid_request,
                    kit::text("action '", View(from.action).substr(0, 32),
                              "' is not status, plan, commit, pause, resume, cancel, advice, note, targets or claims"));
    into.action = action->second;
    into.note = {from.autoscale.sentences, seconds(from.autoscale.lasts_s), from.autoscale.memory,
                 from.autoscale.written_s};
    into.autoscaler = from.autoscaler;
    for (const thrift::MachineClaim& claim : from.claims)
        into.claims.push_back({claim.name, claim.is_requested, seconds(claim.lasts_s)});
    if (from.__isset.rules)
        if (auto taken = read_capacity_rules(from.rules, into.rules.emplace()); !taken) return taken;
    into.join = from.join;
    into.leave = from.leave;
    into.dead = from.dead;
    into.allow = from.allow;
    for (const thrift::NodeSetting& one : from.replace) into.replace.emplace_back(one.node, one.value);
    for (const thrift::NodeSetting& one : from.rack) into.rack.emplace_back(one.node, one.value);
    for (const thrift::NodeSetting& one : from.datacentre) into.datacentre.emplace_back(one.node, one.value);
    for (const thrift::NodeSetting& one : from.capacity) {
        std::uint32_t capacity = 0;
        auto [end, error] = std::from_chars(one.value.data(), one.value.data() + one.value.size(), capacity);
        if (error != std::errc{} || end != one.value.data() + one.value.size() || capacity > 1000)
            return fail(Code::invalid_request, kit::text("capacity '", View(one.value).substr(0, 32), "' of ", one.node,
                                                         " must be 0 to 1000"));
        into.capacity.emplace_back(one.node, capacity);
    }
    into.balance = from.__isset.balance && from.balance;
    if (from.__isset.replicator) into.replicator = from.replicator;
    const bool changes_members = into.join.size() + into.leave.size() + into.dead.size() + into.replace.size() +
                                     into.capacity.size() + into.rack.size() + into.datacentre.size() !=
                                 0;
    if (into.balance && changes_members)
        return fail(Code::invalid_request,
                    "a plan that balances the load cannot also change the membership: use two separate plans");
    if (!into.replicator.empty() && (into.balance || changes_members))
        return fail(Code::invalid_request,
                    "a plan that changes the replicator cannot change anything else: use two separate plans");
    if (from.imagined_join < 0 || from.imagined_leave < 0)
        return fail(Code::invalid_request, "imagined_join and imagined_leave must not be negative");
    if (from.__isset.imagined_join) into.imagined_join = static_cast<std::uint32_t>(from.imagined_join);
    if (from.__isset.imagined_leave) into.imagined_leave = static_cast<std::uint32_t>(from.imagined_leave);
    if (from.__isset.partitions) {
        if (from.partitions < 1)
            return fail(Code::invalid_request,
                        kit::text("the number of partitions must be positive, not ", from.partitions));
        if (changes_members || into.balance || !into.replicator.empty() || into.imagined_join != 0 ||
            into.imagined_leave != 0)
            return fail(Code::invalid_request,
                        "a plan that changes the number of partitions cannot change anything else: use two separate "
                        "plans");
        into.partitions = static_cast<std::uint32_t>(from.partitions);
    }
    if (!from.__isset.plan) return {};
    auto [end, error] = std::from_chars(from.plan.data(), from.plan.data() + from.plan.size(), into.plan, 16);
    if (from.plan.size() <= 16 && error == std::errc{} && end == from.plan.data() + from.plan.size()) return {};
    return fail(Code::invalid_request, kit::text("plan '", View(from.plan).substr(0, 32),
                                                 "' is not a plan ID, which has up to 16 hex digits"));
}

Result<port::AdminCall> ring_call(const thrift::ChangeRingRequest& asked) {
    ChangeRing out;
    if (auto taken = read_ring_request(asked, out.ring); !taken) return taken.error();
    return port::AdminCall(std::move(out));
}

void fill_ring(const RingReport& report, thrift::ChangeRingResponse& answer) {
    answer.epoch = static_cast<std::int64_t>(report.epoch.value);
    if (report.plan != 0) answer.plan = kit::hex16(report.plan);
    for (const PlannedNode& node : report.nodes) answer.nodes.push_back(described(node));
    answer.moved_bytes = static_cast<std::int64_t>(report.moved_bytes);
    answer.least_bytes = static_cast<std::int64_t>(report.least_bytes);
    answer.moved_milli = static_cast<std::int32_t>(report.moved_milli);
    answer.seconds = static_cast<std::int64_t>(report.seconds);
    if (report.measured_bytes_per_second != 0)
        answer.__set_measured_bytes_per_second(static_cast<std::int64_t>(report.measured_bytes_per_second));
    if (report.assumed_bytes_per_second != 0)
        answer.__set_assumed_bytes_per_second(static_cast<std::int64_t>(report.assumed_bytes_per_second));
    answer.busiest_now_milli = static_cast<std::int32_t>(report.busiest_now);
    answer.busiest_then_milli = static_cast<std::int32_t>(report.busiest_then);
    if (report.partitions_then != 0) {
        answer.__set_partitions_now(static_cast<std::int32_t>(report.partitions_now));
        answer.__set_partitions_then(static_cast<std::int32_t>(report.partitions_then));
    }
    answer.before = described(report.before);
    answer.during = described(report.during);
    answer.after = described(report.after);
    answer.warnings = report.warnings;
    answer.partitions_moving = static_cast<std::int32_t>(report.partitions_moving);
    answer.partitions_joint = static_cast<std::int32_t>(report.partitions_joint);
    answer.paused = report.paused;
    answer.waits_for = report.waits_for;
    answer.waiting = report.waiting;
    answer.requests_a_minute = static_cast<std::int64_t>(report.requests);
    answer.load_busiest_now_milli = static_cast<std::int32_t>(report.load_busiest_now);
    answer.load_busiest_then_milli = static_cast<std::int32_t>(report.load_busiest_then);
    answer.no_gain = report.no_gain;
    answer.evens_out = report.by_disk ? "disks" : "requests";
    for (const HotKeyReport& hot : report.hot_keys) answer.hot_keys.push_back(described(hot));
    for (const CapacityAdvice& advice : report.advice) answer.advice.push_back(thrift_advice(advice));
    answer.__isset.advice = !report.advice.empty();
    for (const MachineClaim& claim : report.claims) {
        thrift::MachineClaim& one = answer.claims.emplace_back();
        one.name = claim.name;
        one.is_requested = claim.is_requested;
        one.lasts_s = static_cast<std::int32_t>(claim.lasts.us / seconds(1).us);
    }
    answer.__isset.claims = !report.claims.empty();
    if (!report.force_removed.empty()) answer.__set_force_removed(report.force_removed);
    answer.autoscale.sentences = report.note.sentences;
    answer.autoscale.memory = report.note.memory;
    answer.autoscale.written_s = report.note.written_s;
    answer.__isset.autoscale = report.note.written_s != 0;
}

constexpr AskedOfNode ring_method{"change_ring", &Api::change_ring, &ring_call, &fill_ring};
constexpr const AdminMethod* ring_list[] = {&ring_method};

}  // namespace

const AdminMethods ring_methods = ring_list;

}  // namespace ashlar::server
