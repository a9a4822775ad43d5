// The command `cluster` plans and commits ring changes, and reports their progress.
#include "commands/cluster.h"

#include <algorithm>

#include "arguments/duration.h"
#include "commands/ring_text.h"
#include "kit/quantity.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/machine_column.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;
using Client = thrift::AshlarAdminClient;

std::string share(std::int32_t ppm) {
    return ppm == 0 ? "-" : percent(ppm);
}

std::string bytes(std::int64_t count) {
    return count == 0 ? "-" : byte_size(static_cast<double>(count));
}

std::string minutes(std::int64_t seconds) {
    return kit::approximate_seconds(seconds < 120 ? seconds : seconds + 59);
}

std::string survives(const thrift::Survival& survival) {
    return loss_text(survival.nodes, survival.racks,
                     survival.__isset.machines ? std::optional<std::int64_t>(survival.machines) : std::nullopt);
}

json::object json_survival(const thrift::Survival& survival) {
    json::object out{{"nodes", survival.nodes}, {"racks", survival.racks}};
    if (survival.__isset.machines) out["machines"] = survival.machines;
    return out;
}

json::array json_hot_keys(const std::vector<thrift::HotKey>& hot_keys) {
    json::array out;
    for (const thrift::HotKey& hot : hot_keys) {
        json::object one{{"table", hot.table}};
        add_bytes(one, "key", hot.key);
        one["key_goes_on"] = hot.key_goes_on;
        one["share_milli"] = hot.share_milli;
        one["partition_milli"] = hot.partition_milli;
        one["nodes"] = json::array(hot.nodes.begin(), hot.nodes.end());
        out.push_back(std::move(one));
    }
    return out;
}

json::array json_advice(const std::vector<thrift::CapacityAdvice>& advice) {
    json::array out;
    for (const thrift::CapacityAdvice& one : advice) {
        out.push_back({{"datacentre", one.datacentre},
                       {"state", one.state},
                       {"have", one.have},
                       {"wanted", one.wanted},
                       {"busy_milli", one.busy_milli},
                       {"sentence", one.sentence},
                       {"waiting", json::array(one.waiting.begin(), one.waiting.end())},
                       {"leave", one.leave}});
        if (one.counts_machines) out.back().as_object()["counts_machines"] = true;
        if (one.__isset.resource) out.back().as_object()["resource"] = one.resource;
        if (one.__isset.removable)
            out.back().as_object()["removable"] = json::array(one.removable.begin(), one.removable.end());
    }
    return out;
}

void print_json(const thrift::ChangeRingResponse& ring, bool is_plan, Session& session) {
    auto document = json_document();
    document["epoch"] = ring.epoch;
    document["plan"] = ring.plan;
    if (!ring.autoscale.sentences.empty()) {
        json::array said;
        for (const auto& [datacentre, sentence] : ring.autoscale.sentences)
            said.push_back({{"datacentre", datacentre}, {"sentence", sentence}});
        document["autoscale"] = std::move(said);
    }
    if (is_plan) {
        json::array nodes;
        for (const auto& node : ring.nodes) {
            nodes.push_back({{"node", node.node},
                             {"name", node.name},
                             {"datacentre", node.datacentre},
                             {"rack", node.rack},
                             {"held_now_ppm", node.held_now_ppm},
                             {"held_then_ppm", node.held_then_ppm},
                             {"receives_ppm", node.receives_ppm},
                             {"gives_ppm", node.gives_ppm},
                             {"receives_bytes", node.receives_bytes},
                             {"disk_used_then_bytes", node.disk_used_then_bytes},
                             {"disk_bytes", node.disk_bytes},
                             {"load_now_ppm", node.load_now_ppm},
                             {"load_then_ppm", node.load_then_ppm},
                             {"data_now_bytes", node.data_now_bytes},
                             {"data_then_bytes", node.data_then_bytes}});
            if (node.__isset.machine) nodes.back().as_object()["machine"] = node.machine;
        }
        document["nodes"] = std::move(nodes);
        document["moved_bytes"] = ring.moved_bytes;
        document["least_bytes"] = ring.least_bytes;
        document["moved_over_least_milli"] = ring.moved_milli;
        document["seconds"] = ring.seconds;
        document["busiest_now_milli"] = ring.busiest_now_milli;
        document["busiest_then_milli"] = ring.busiest_then_milli;
        if (ring.__isset.partitions_then) {
            document["partitions_now"] = ring.partitions_now;
            document["partitions_then"] = ring.partitions_then;
        }
        document["survives_before"] = json_survival(ring.before);
        document["survives_during"] = json_survival(ring.during);
        document["survives_after"] = json_survival(ring.after);
        document["warnings"] = json::array(ring.warnings.begin(), ring.warnings.end());
        document["requests_a_minute"] = ring.requests_a_minute;
        document["load_busiest_now_milli"] = ring.load_busiest_now_milli;
        document["load_busiest_then_milli"] = ring.load_busiest_then_milli;
        document["no_gain"] = ring.no_gain;
        document["evens_out"] = ring.evens_out;
    } else {
        document["partitions_moving"] = ring.partitions_moving;
        document["partitions_joint"] = ring.partitions_joint;
        document["paused"] = ring.paused;
        if (ring.seconds != 0) document["seconds_left"] = ring.seconds;
        document["waits_for"] = ring.waits_for;
        document["warnings"] = json::array(ring.warnings.begin(), ring.warnings.end());
        document["waiting"] = json::array(ring.waiting.begin(), ring.waiting.end());
    }
    if (ring.__isset.measured_bytes_per_second) document["measured_bytes_per_second"] = ring.measured_bytes_per_second;
    if (ring.__isset.assumed_bytes_per_second) document["assumed_bytes_per_second"] = ring.assumed_bytes_per_second;
    if (ring.__isset.advice) document["advice"] = json_advice(ring.advice);
    document["hot_keys"] = json_hot_keys(ring.hot_keys);
    session.document(document);
}

void print_hot_keys(const thrift::ChangeRingResponse& ring, Session& session) {
    constexpr std::size_t shown = 64;
    for (const thrift::HotKey& hot : ring.hot_keys) {
        std::string nodes;
        for (const std::string& name : hot.nodes) nodes += (nodes.empty() ? "" : ", ") + escape(name);
        const bool whole = !hot.key_goes_on || hot.key.size() > shown;
        session.out.line("hot key: '" + preview(hot.key, shown) + (whole ? "" : "...") + "' in table " +
                         escape(hot.table) + " receives " + std::to_string(hot.share_milli / 10) +
                         "% of the requests to its partition, which receives " +
                         std::to_string(hot.partition_milli / 10) + "% of the requests to " + nodes +
                         ". Moving it to another node would not help");
    }
}

std::string received(const thrift::PlannedNode& node) {
    return node.receives_bytes == 0 ? share(node.receives_ppm) : bytes(node.receives_bytes);
}

std::string disk_used(const thrift::PlannedNode& node, std::int64_t bytes) {
    return node.disk_bytes == 0 ? "-" : std::to_string(bytes * 100 / node.disk_bytes) + "%";
}

std::string moved(const thrift::ChangeRingResponse& ring) {
    return ring.moved_bytes == 0 ? "moves little data" : "moves about " + bytes(ring.moved_bytes);
}

void print_assumed_rate(const thrift::ChangeRingResponse& ring, Session& session) {
    if (ring.__isset.assumed_bytes_per_second)
        session.out.line("this estimate assumes " + bytes(ring.assumed_bytes_per_second) +
                         "/s for each receiving node, because no transfer has been measured yet");
}

/// Says on which rate the duration of a plan rests.
void print_rate(const thrift::ChangeRingResponse& ring, Session& session) {
    print_assumed_rate(ring, session);
    if (ring.__isset.measured_bytes_per_second)
        session.out.line("this estimate uses the last measured rate of " + bytes(ring.measured_bytes_per_second) +
                         "/s for each receiving node");
}

/// Prints the end of a plan: the failures that the cluster survives, the warnings, and how to commit it.
void print_ending(const thrift::ChangeRingResponse& ring, Session& session) {
    session.out.line("survives the loss of: " + survives(ring.before) + " now; " + survives(ring.during) +
                     " while rebalancing; " + survives(ring.after) + " afterwards");
    for (const std::string& warning : ring.warnings) session.out.line("warning: " + escape(warning));
    session.out.line("");
    session.out.line(ring.plan.empty()
                         ? "this is only a simulation: use ashlar cluster plan with real nodes to make the change"
                         : "to apply this plan, run: ashlar cluster commit " + ring.plan);
}

void print_balance(const thrift::ChangeRingResponse& ring, Session& session) {
    const MachineColumn machines(ring.nodes, 2);
    Grid grid(machines.head({"NODE", "RACK", "REQUESTS NOW", "AFTER", "DISK USED NOW", "AFTER", "RECEIVES"}));
    for (const auto& node : ring.nodes)
        grid.add(
            machines.row({escape(node.name), escape(node.datacentre) + "/" + escape(node.rack),
                          share(node.load_now_ppm), share(node.load_then_ppm), disk_used(node, node.data_now_bytes),
                          disk_used(node, node.data_then_bytes), received(node)},
                         node.machine));
    grid.print(session.out);
    session.out.line("");
    session.out.line("replica requests: " + grouped(ring.requests_a_minute) +
                     " per minute; busiest node relative to the mean: " + ratio_text(ring.load_busiest_now_milli) +
                     " now, " + ratio_text(ring.load_busiest_then_milli) + " afterwards");
    print_hot_keys(ring, session);
    if (ring.no_gain.empty()) {
        session.out.line(moved(ring) + " in about " + minutes(ring.seconds) + " to even out the " + ring.evens_out);
        print_rate(ring, session);
        return print_ending(ring, session);
    }
    for (const std::string& warning : ring.warnings) session.out.line("warning: " + escape(warning));
    session.out.line("rebalancing would not help: " + escape(ring.no_gain));
}

void print_plan(const thrift::ChangeRingResponse& ring, Session& session) {
    const MachineColumn machines(ring.nodes, 2);
    Grid grid(machines.head({"NODE", "RACK", "STORES NOW", "AFTER", "RECEIVES", "GIVES UP", "PEAK DISK USE"}));
    for (const auto& node : ring.nodes) {
        grid.add(machines.row({escape(node.name), escape(node.datacentre) + "/" + escape(node.rack),
                               share(node.held_now_ppm), share(node.held_then_ppm), received(node),
                               share(node.gives_ppm), disk_used(node, node.disk_used_then_bytes)},
                              node.machine));
    }
    grid.print(session.out);
    session.out.line("");
    session.out.line(moved(ring) + " (" + ratio_text(ring.moved_milli) + " times the minimum) in about " +
                     minutes(ring.seconds));
    print_rate(ring, session);
    session.out.line("busiest node relative to the mean: " + ratio_text(ring.busiest_now_milli) + " now, " +
                     ratio_text(ring.busiest_then_milli) + " afterwards");
    print_ending(ring, session);
}

void print_doubling(const thrift::ChangeRingResponse& ring, Session& session) {
    session.out.line("partitions: " + grouped(ring.partitions_now) + " now, " + grouped(ring.partitions_then) +
                     " afterwards");
    // Doubling the partitions moves no data, unless a third-party replicator assigns the halves to other nodes.
    if (std::ranges::any_of(ring.nodes, [](const auto& node) { return node.receives_ppm != 0; }))
        return print_plan(ring, session);
    session.out.line("moves no data");
    print_ending(ring, session);
}

void print_autoscale(const thrift::ChangeRingResponse& ring, Session& session) {
    for (const auto& [datacentre, sentence] : ring.autoscale.sentences)
        session.out.line(escape((datacentre.empty() ? "" : datacentre + ": ") + sentence));
}

void print_status(const thrift::ChangeRingResponse& ring, Session& session) {
    const std::string epoch = " (epoch " + std::to_string(ring.epoch) + ")";
    if (ring.partitions_moving == 0 && ring.plan.empty()) {
        session.out.line("no rebalancing in progress" + epoch);
    } else {
        session.out.line("rebalancing: " + std::to_string(ring.partitions_moving) + " partitions left to move, " +
                         std::to_string(ring.partitions_joint) + " of them in transfer" + epoch +
                         (ring.paused ? "; paused, continue with: ashlar cluster resume" : ""));
        if (ring.seconds != 0) session.out.line("time left: about " + minutes(ring.seconds));
        print_assumed_rate(ring, session);
        if (!ring.waits_for.empty()) session.out.line("waiting: " + escape(ring.waits_for));
    }
    for (const std::string& warning : ring.warnings) session.out.line("warning: " + escape(warning));
    for (const std::string& name : ring.waiting)
        session.out.line(escape(name) + " is waiting to join: ashlar cluster plan --join " + escape(name));
    print_autoscale(ring, session);
    print_hot_keys(ring, session);
}

void print_advice(const thrift::ChangeRingResponse& ring, Session& session) {
    for (const thrift::CapacityAdvice& one : ring.advice) session.out.line(escape(one.sentence));
    if (ring.advice.empty())
        session.out.line("no advice yet: the cluster has not formed, or this node has only just received the ring");
    print_autoscale(ring, session);
}

/// Makes a subcommand send a ChangeRingRequest with its own name as the action. Returns the request to fill in.
thrift::ChangeRingRequest& request_of(Verb& verb) {
    verb.timeout_ms = ring_agree_ms;
    auto& request = verb.does<thrift::ChangeRingRequest>(change_ring);
    request.action = verb.name;
    return request;
}

void time_option(Verb& verb, const std::string& name, std::int32_t& out, const char* about, std::int64_t hours_most) {
    const auto parse = [&out, name, hours_most](const std::string& typed) -> std::optional<Failure> {
        const auto seconds = kit::read_seconds(typed);
        if (!seconds || *seconds > hours_most * 3600)
            return misused(name + " " + typed + " is not a duration of at most " + std::to_string(hours_most) +
                           " hours, such as 90s, 30m or 24h");
        out = static_cast<std::int32_t>(*seconds);
        return std::nullopt;
    };
    verb.parsed(name, parse, about).called("TIME");
}

/// Sets `is_given` if the option appears on the command line.
void when_given(Verb& verb, Option& option, bool& is_given) {
    if (std::string* const* text = std::get_if<std::string*>(&option.target))
        return verb.check([&is_given, text = *text](const Common&) -> std::optional<Failure> {
            is_given = is_given || !text->empty();
            return std::nullopt;
        });
    option.target = [&is_given, set = std::get<Option::Setter>(option.target)](const std::string& typed) {
        is_given = true;
        return set(typed);
    };
}

/// Parses option values of the form NODE=VALUE, such as "n3=2".
std::optional<Failure> finish_pairs(const std::vector<std::string>& typed, const char* option, const char* example,
                                    std::vector<thrift::NodeSetting>& out) {
    for (const std::string& text : typed) {
        const std::size_t sign = text.find('=');
        if (sign == std::string::npos || sign == 0 || sign + 1 == text.size())
            return misused(std::string(option) + " " + text + " is not valid: expected a pair such as " + example);
        thrift::NodeSetting one;
        one.node = text.substr(0, sign);
        one.value = text.substr(sign + 1);
        out.push_back(one);
    }
    return std::nullopt;
}

void describe_plan(Verb& plan, thrift::ChangeRingRequest& request) {
    const auto pairs = [&plan](const char* name, std::vector<thrift::NodeSetting>& out, const char* example,
                               const char* about) {
        auto& typed = plan.keep<std::vector<std::string>>();
        plan.option(name, &typed, about);
        plan.check([&typed, &out, name, example](const Common&) { return finish_pairs(typed, name, example, out); });
    };
    plan.footer =
        "Options that name a node can be repeated, and accept machine:NAME for all nodes of a machine.\n"
        "Nothing changes until you apply the plan with ashlar cluster commit.";
    auto& balance = plan.keep<std::string>();
    plan.option("balance", &balance, "Move load off the busiest nodes, based on the last few minutes of traffic")
        .one_of({"balance"});
    plan.option("--join", &request.join, "Add a node that is waiting to join");
    plan.option("--leave", &request.leave, "Decommission a node: move its data to other nodes, then remove it");
    plan.option("--dead", &request.dead, "Force-remove a node that is down and will never return");
    pairs("--replace", request.replace, "n3=n7", "OLD=NEW: replace a node with one that is waiting to join");
    pairs("--capacity", request.capacity, "n3=2",
          "NODE=WEIGHT: set a node's capacity; weight 2 stores twice as much as weight 1");
    pairs("--rack", request.rack, "n3=r2", "NODE=RACK: record that a node is now in another rack");
    pairs("--datacentre", request.datacentre, "n3=west",
          "NODE=DATACENTRE: record that a node is now in another data centre");
    plan.option("--replicator", &request.replicator,
                "Switch to another replicator plugin, such as datacentre_aware or simple");
    plan.number("--partitions", request.partitions,
                "Double the number of partitions until there are this many; no data moves", 1, 65'536);
    plan.option("--allow", &request.allow, "Accept a risk, using the name that the rejected plan reported");
    plan.check([&](const Common&) -> std::optional<Failure> {
        request.__isset.datacentre = !request.datacentre.empty();
        request.__isset.replicator = !request.replicator.empty();
        if (!balance.empty()) request.__set_balance(true);
        const bool is_empty = request.join.empty() && request.leave.empty() && request.dead.empty() &&
                              request.replace.empty() && request.capacity.empty() && request.rack.empty() &&
                              request.datacentre.empty();
        request.__isset.partitions = request.partitions != 0;
        const bool has_no_other_change = is_empty && request.replicator.empty() && balance.empty();
        if (request.__isset.partitions && !has_no_other_change)
            return misused("cluster plan --partitions cannot be combined with other changes: use two separate plans");
        if (has_no_other_change && !request.__isset.partitions)
            return misused("cluster plan requires a change, such as --join n4, --leave n1 or balance");
        if (!request.replicator.empty() && (!is_empty || !balance.empty()))
            return misused("cluster plan --replicator cannot be combined with other changes: use two separate plans");
        if (!is_empty && !balance.empty())
            return misused("cluster plan balance cannot be combined with membership changes: use two separate plans");
        return std::nullopt;
    });
}

}  // namespace

Exit change_ring(const thrift::ChangeRingRequest& asked, Session& session) {
    thrift::ChangeRingRequest request = asked;
    request.__set_timeout_ms(static_cast<std::int32_t>(session.admin_route.timeout_ms));
    const std::string& action = request.action;
    const bool only_looks = action == "status" || action == "plan" || action == "advice";
    auto ring = session.admin.ask(only_looks ? Repeat::elsewhere : Repeat::never, &Client::change_ring, request);
    if (!ring) return session.fail(ring.failure());
    if (session.json)
        print_json(*ring, action == "plan", session);
    else
        action == "advice"           ? print_advice(*ring, session)
        : action != "plan"           ? print_status(*ring, session)
        : request.balance            ? print_balance(*ring, session)
        : request.__isset.partitions ? print_doubling(*ring, session)
                                     : print_plan(*ring, session);
    return Exit::ok;
}

void capacity_options(Verb& verb, thrift::CapacityRules& rules) {
    verb.number("--target-load", rules.load_percent, "Target utilisation of a node, in percent (default: 60)", 1, 100);
    verb.number("--target-disk", rules.disk_percent, "Target disk usage of a node, in percent (default: 70)", 1, 100);
    rules.__isset.disk_reads = true;
    verb.number("--target-disk-reads", rules.disk_reads,
                "Target reads per second from a node's disk (default: learned when the disks are saturated)", 1,
                1'000'000'000);
    verb.number("--target-requests", rules.requests,
                "Target replica requests per second for each node (default: no target)", 1, 1'000'000'000);
    verb.number("--min-nodes", rules.least, "Minimum number of nodes per data centre (default: the replication factor)",
                1, 4096);
    time_option(verb, "--scale-up-after", rules.short_for_s,
                "How long the cluster must be short of nodes before it scales up (default: 3m)", 24);
    time_option(verb, "--scale-down-after", rules.ample_for_s,
                "How long the cluster must have spare nodes before it scales down (default: 30m)", 48);
    time_option(verb, "--machine-time", rules.machine_time_s,
                "Time needed to provision a machine and start its node (default: 5m)", 24);
}

void add_cluster(Verb& ashlar) {
    Verb& cluster = ashlar.verb("cluster", "Add, remove and replace nodes, and manage cluster permissions");
    request_of(cluster.verb("status", "Show rebalancing progress and the nodes that are waiting to join"));

    Verb& plan = cluster.verb("plan", "Plan a membership change and preview its effects");
    describe_plan(plan, request_of(plan));

    Verb& commit = cluster.verb("commit", "Apply a plan and start rebalancing");
    auto& committed = request_of(commit);
    committed.__isset.plan = true;
    commit.option("plan", &committed.plan, "Plan ID, as printed by `ashlar cluster plan`").required();

    request_of(cluster.verb("pause", "Pause rebalancing after the transfers in progress finish"));
    request_of(cluster.verb("resume", "Resume paused rebalancing"));
    request_of(cluster.verb("cancel", "Cancel the current change and move the data back"));

    Verb& advice = cluster.verb("advice", "Recommend a number of nodes for the current load");
    auto& advised = request_of(advice);
    capacity_options(advice, advised.rules);
    // Without options, the node advises by the targets of a running autoscaler.
    bool& has_rules = advice.keep<bool>();
    for (Option& option : advice.options) when_given(advice, option, has_rules);
    advice.check([&advised, &has_rules](const Common&) -> std::optional<Failure> {
        advised.__isset.rules = has_rules;
        return std::nullopt;
    });
}

}  // namespace ashlar::cli
