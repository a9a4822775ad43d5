#include "autoscale/ordered_machines.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "kit/joined.h"
#include "kit/quantity.h"

namespace ashlar::cli::autoscale {
namespace {

using BrokenState = Orders::Broken::State;

constexpr std::int64_t patience_least_s = 15 * 60;
constexpr std::int64_t retry_most_s = 30 * 60;
/// A rack is avoided after `tries_most` failed attempts to start a machine there. It is also avoided after a single
/// failed attempt that took `slow_try_s` or longer, because the cluster is short of a node while it waits.
constexpr std::int64_t tries_most = 3, slow_try_s = 5 * 60;
constexpr std::int64_t passed_over_s = 30 * 60;
/// How long to remember a rack's failures. The autoscaler otherwise knows only racks that have nodes, so without this
/// record it would never retry a rack that has become empty.
constexpr std::int64_t rack_known_s = 30 * 24 * 3600;
/// How long to wait before reusing a released machine's name. Names must be reused, because the operator may have
/// issued certificates for only a fixed set of them.
constexpr std::int64_t name_rests_s = 3600;

/// Returns the pause before the next attempt to start a machine. It doubles from one minute up to 30 minutes.
std::int64_t pause_after(std::int64_t tries) {
    return std::min<std::int64_t>(60 << std::clamp<std::int64_t>(tries - 1, 0, 10), retry_most_s);
}

}  // namespace

std::string time_text(std::int64_t seconds) {
    return kit::approximate_seconds(seconds < 60 ? seconds : seconds + 30, 60);
}

OrderedMachines::OrderedMachines(bool returns, std::int64_t machine_time_s)
    : returns_(returns), patience_s_(std::max(patience_least_s, 2 * machine_time_s)) {}

std::int64_t OrderedMachines::next_try(const Place& where) const {
    const auto rack = memory_.racks.find(where);
    if (rack == memory_.racks.end()) return std::numeric_limits<std::int64_t>::min();
    return rack->second.failed + pause_after(rack->second.tries);
}

/// Whether the rack has failed so often that it should be avoided now. It is avoided until no rack of its data centre
/// has failed for `passed_over_s`. If each rack had its own timer, two racks that take long to fail would be tried
/// alternately, and a third rack would never get its turn.
bool OrderedMachines::is_passed_over(const Place& where, std::int64_t now) const {
    const auto rack = memory_.racks.find(where);
    if (rack == memory_.racks.end() || !rack->second.is_hopeless) return false;
    return std::ranges::any_of(memory_.racks, [&](const auto& other) {
        return other.first.first == where.first && now - other.second.failed < passed_over_s;
    });
}

/// Counts the nodes of each rack, including waiting and requested ones.
std::map<Place, int> OrderedMachines::count_nodes(const Seen& seen, const std::string& datacentre) const {
    std::map<Place, int> out;
    for (const auto& [where, rack] : memory_.racks)
        if (lies_in(where, datacentre)) out[where] = 0;
    for (const thrift::NodeStanding& node : seen.nodes)
        if ((node.member || is_new(node)) && is_in(node, datacentre)) ++out[{node.datacentre, node.rack}];
    for (const auto& [name, order] : memory_.orders)
        if (lies_in(order.where, datacentre) && !is_in_use(seen, name)) ++out[order.where];
    return out;
}

std::optional<Place> OrderedMachines::place(const Seen& seen, const std::string& datacentre,
                                            const std::optional<Place>& wished, std::int64_t now) const {
    const std::map<Place, int> racks = count_nodes(seen, datacentre);
    // If all racks are being avoided, the one that may be retried first is chosen.
    const auto best = std::ranges::min_element(racks, {}, [&](const auto& rack) {
        const bool is_last = is_passed_over(rack.first, now);
        return std::tuple(is_last, is_last ? next_try(rack.first) : 0, rack.first != wished, rack.second);
    });
    if (best == racks.end()) return Place{};
    return now < next_try(best->first) ? std::nullopt : std::optional(best->first);
}

void OrderedMachines::order(const std::string& node, const Place& where, std::int64_t now) {
    // The add command will find a machine that has not been released, so its first request still counts.
    const auto broken = memory_.broken.extract(node);
    const bool exists = broken && broken.mapped().state != BrokenState::was_returned;
    memory_.orders[node] = {where, now, true, exists ? broken.mapped().requested.value_or(now) : now};
}

std::string OrderedMachines::fail(const Orders::Order& order, std::string why, std::int64_t now) {
    // Machines that were requested together count as one attempt.
    const bool is_another_try = now >= next_try(order.where);
    Orders::Rack& rack = memory_.racks[order.where];
    if (is_another_try) ++rack.tries;
    rack.failed = now;
    rack.why = std::move(why);
    rack.is_hopeless = rack.is_hopeless || rack.tries >= tries_most || now - order.since >= slow_try_s;
    const std::string tried = " (attempt " + std::to_string(rack.tries) + " in rack " + order.where.second + "): ";
    const std::string again = "retrying this rack within " + time_text(pause_after(rack.tries));
    return tried + (rack.is_hopeless ? "trying other racks first, otherwise " + again : again);
}

std::string OrderedMachines::ended(const std::string& node, bool well, const std::string& how, std::int64_t now) {
    const auto order = memory_.orders.find(node);
    if (order == memory_.orders.end()) return "";
    if (well) {
        order->second.since = now;
        order->second.runs = false;
        return "";
    }
    const std::string why = "the add command for " + node + " ended " + how;
    std::string out = why + fail(order->second, why, now);
    memory_.orders.erase(order);
    return out;
}

std::vector<std::string> OrderedMachines::look(const Seen& seen, std::int64_t now) {
    std::vector<std::string> out;
    for (auto at = memory_.orders.begin(); at != memory_.orders.end();) {
        const auto& [name, order] = *at;
        const bool has_come = is_in_use(seen, name);
        if (order.runs || (!has_come && now - order.since < patience_s_)) {
            ++at;
            continue;
        }
        if (has_come) {
            memory_.racks.erase(order.where);
        } else {
            const std::string why =
                name + " is still not waiting to join " + time_text(patience_s_) + " after its add command";
            out.push_back(why + fail(order, why, now) + (returns_ ? "" : ". Check that machine's log, then stop it"));
            // Backdate the record, so that to_return() releases the machine at once instead of waiting.
            memory_.broken[name] = {order.where, BrokenState::runs_on, now - retry_most_s, order.requested};
        }
        at = memory_.orders.erase(at);
    }
    std::erase_if(memory_.broken, [&](const auto& one) {
        const auto& [name, broken] = one;
        if (is_member(seen, name) || seen.force_removed.contains(name)) return true;
        if (broken.state == BrokenState::runs_on) return is_in_use(seen, name);
        return broken.state == BrokenState::was_returned && now - broken.since >= name_rests_s;
    });
    std::erase_if(memory_.racks, [now](const auto& rack) { return now - rack.second.failed >= rack_known_s; });
    return out;
}

std::map<std::string, Orders::Broken> OrderedMachines::to_return(const Seen& seen, std::int64_t now) {
    std::map<std::string, Orders::Broken> out;
    for (auto& [name, broken] : memory_.broken) {
        // A machine whose release has not succeeded after `retry_most_s` is released again. This includes a release
        // that an earlier autoscaler began but did not see finish.
        if (!returns_ || broken.state == BrokenState::was_returned || now - broken.since < retry_most_s) continue;
        if (seen.others.requested.contains(name)) continue;
        broken.state = BrokenState::is_returned_now;
        broken.since = now;
        out.emplace(name, broken);
    }
    return out;
}

void OrderedMachines::give_back(const std::string& node, const Place& where, std::int64_t now) {
    // The record is backdated, so that to_return() releases the machine at once.
    memory_.broken.try_emplace(node, Orders::Broken{where, BrokenState::is_returned_now, now - retry_most_s});
}

void OrderedMachines::returned(const std::string& node, bool well, std::int64_t now) {
    const auto broken = memory_.broken.find(node);
    if (broken == memory_.broken.end()) return;
    broken->second.state = well ? BrokenState::was_returned : BrokenState::runs_on;
    broken->second.since = now;
}

std::set<std::string> OrderedMachines::awaited() const {
    std::set<std::string> out;
    for (const auto& [name, order] : memory_.orders) out.insert(name);
    return out;
}

std::size_t OrderedMachines::count_coming(const Seen& seen, const std::string& datacentre) const {
    return static_cast<std::size_t>(std::ranges::count_if(memory_.orders, [&](const auto& one) {
        return lies_in(one.second.where, datacentre) && !is_in_use(seen, one.first);
    }));
}

std::set<std::string> OrderedMachines::set_aside() const {
    std::set<std::string> out;
    for (const auto& [name, broken] : memory_.broken) out.insert(name);
    return out;
}

std::vector<std::string> OrderedMachines::unreturned(const std::string& datacentre) const {
    std::vector<std::string> out;
    for (const auto& [name, broken] : memory_.broken)
        if (broken.state != BrokenState::was_returned && lies_in(broken.where, datacentre)) out.push_back(name);
    return out;
}

bool OrderedMachines::is_given_back(const std::string& node) const {
    const auto broken = memory_.broken.find(node);
    return broken != memory_.broken.end() && broken->second.state != BrokenState::runs_on;
}

std::vector<std::string> OrderedMachines::troubles(const Seen& seen, const std::string& datacentre,
                                                   std::int64_t now) const {
    std::vector<std::string> out, racks, left;
    const Orders::Rack* last = nullptr;
    // A rack that is being retried is still reported if the cluster is waiting for the outcome.
    const bool is_waiting = std::ranges::any_of(
        seen.advice, [&](const auto& advice) { return advice.datacentre == datacentre && is_short(advice); });
    for (const auto& [where, rack] : memory_.racks) {
        if (!lies_in(where, datacentre) || !(is_waiting ? rack.is_hopeless : is_passed_over(where, now))) continue;
        racks.push_back(where.second);
        if (last == nullptr || rack.failed > last->failed) last = &rack;
    }
    if (last != nullptr) {
        const bool has_others = racks.size() < count_nodes(seen, datacentre).size();
        out.push_back(
            "cannot start nodes in " + std::string(racks.size() == 1 ? "rack " : "racks ") + kit::joined(racks) + " (" +
            last->why + ") and " +
            (has_others ? "is trying the other racks first" : "has no other rack to try: see the autoscaler's log"));
    }
    for (const std::string& name : unreturned(datacentre))
        if (!is_given_back(name)) left.push_back(name);
    if (!left.empty()) out.push_back("has not released machines that never joined: stop " + kit::joined(left));
    return out;
}

}  // namespace ashlar::cli::autoscale
