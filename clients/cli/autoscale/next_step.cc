#include "autoscale/next_step.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kit/given_name.h"
#include "kit/joined.h"

namespace ashlar::cli::autoscale {
namespace {

/// How long to wait before acting on two new nodes with the same name. They may be one node that has restarted with an
/// empty disk and a new ID, whose old ID gossip still remembers.
constexpr std::int64_t former_s = 60;
/// How long a requested machine that turned out not to be needed is kept, in case the load returns.
constexpr std::int64_t spare_s = 30 * 60;
/// If most members have kept to an older ring for this long, the cluster has been restored from disk snapshots.
constexpr std::int64_t restored_after_s = 60;

std::string name_of(const thrift::CapacityAdvice& advice) {
    return advice.datacentre.empty() ? "the cluster" : advice.datacentre;
}

/// Returns "4 nodes", or "4 machines" if the advice counts machines.
std::string units_text(const thrift::CapacityAdvice& advice, std::int32_t count) {
    return std::to_string(count) + (advice.counts_machines ? " machine" : " node") + (count == 1 ? "" : "s");
}

/// Says what must happen to the running machines of removed nodes before others can take their place.
std::string advice_on_idle(const Seen& seen, std::vector<std::string> idle) {
    const std::string all = kit::joined(idle);
    std::erase_if(idle, [&seen](const std::string& name) { return seen.attended.contains(name); });
    return idle.empty() ? "waiting until no program is connected to " + all : "stop " + kit::joined(idle);
}

/// Explains why the data centre cannot get the nodes that it needs, unless the add command is to blame. `idle` names
/// the machines of removed nodes. Returns an empty string if nothing stands in the way.
std::string obstacle_to_growth(const Seen& seen, const thrift::CapacityAdvice& advice, const Rules& rules,
                               const std::vector<std::string>& idle) {
    if (!is_short(advice)) return stall_of(seen);
    const std::string limit = "--max-nodes is " + std::to_string(rules.most);
    if (advice.have >= rules.most) return limit;
    if (!advice.down.empty()) return "these nodes are down: " + kit::joined(advice.down);
    for (const std::string& name : advice.waiting)
        if (has_no_room(seen, name)) return "the disk of " + name + ", which is waiting to join, is full";
    if (!advice.waiting.empty()) return {};
    if (!rules.adds) return "no node is waiting to join, and it has no --add-command";
    if (const thrift::NodeStanding* node = find_misplaced(seen, advice.datacentre))
        return node->name + " has started in the data centre " + node->datacentre + ": fix or stop that node";
    if (advice.have + std::ssize(idle) >= rules.most)
        return limit + ", which includes the machines of removed nodes: " + advice_on_idle(seen, idle);
    return {};
}

}  // namespace

void Autoscale::log_once(std::vector<Step>& out, const std::string& datacentre, std::string sentence) {
    if (!logged_[datacentre].insert(sentence).second) return;
    Step step;
    step.datacentre = datacentre;
    step.sentence = std::move(sentence);
    out.push_back(std::move(step));
}

Step Autoscale::added(const std::string& node, bool well, const std::string& how, std::int64_t now) {
    Step out;
    out.sentence = machines_.ended(node, well, how, now);
    return out;
}

void Autoscale::returned(const std::string& node, bool well, std::int64_t now) {
    releasing_.erase(node);
    machines_.returned(node, well, now);
    removed_.released(node, well);
}

void Autoscale::recall(Memory memory) {
    machines_.recall(std::move(memory.ordered));
    removed_.recall(std::move(memory.removed));
}

void Autoscale::look_for_twins(const Seen& seen, std::int64_t now) {
    std::map<std::string, Twins> found;
    for (const thrift::NodeStanding& node : seen.nodes) {
        if (!is_new(node) || is_member(seen, node.name)) continue;
        const auto before = twins_.find(node.name);
        Twins& twins = found[node.name];
        twins.since = before == twins_.end() ? now : before->second.since;
        twins.datacentre = node.datacentre;
        twins.nodes.insert(node.node);
    }
    std::erase_if(found, [](const auto& one) { return one.second.nodes.size() < 2; });
    twins_ = std::move(found);
}

/// Returns the names of the nodes that are waiting to join. The capacity advice omits waiting nodes that share a name.
/// For each such name, this function picks one of the nodes and adds its node ID to the result.
std::vector<std::string> Autoscale::find_waiting(const thrift::CapacityAdvice& advice, std::int64_t now,
                                                 std::vector<Step>& out) {
    std::vector<std::string> waiting = advice.waiting;
    for (const auto& [name, twins] : twins_) {
        if (now - twins.since < former_s || (!advice.datacentre.empty() && twins.datacentre != advice.datacentre))
            continue;
        const std::string& first = *twins.nodes.begin();
        const std::vector<std::string> others(std::next(twins.nodes.begin()), twins.nodes.end());
        waiting.push_back(first);
        log_once(out, advice.datacentre,
                 "several nodes are named " + name + ": adding " + first + ". Stop " + kit::joined(others));
    }
    return waiting;
}

/// Cancels the autoscaler's own removal of a node that is needed again. This is possible because a leaving node is
/// still a member and serves requests. An operator's plan is never cancelled.
bool Autoscale::cancel_removal(const Seen& seen, std::vector<Step>& out) {
    const auto is_ours = [this](const std::string& name) { return removed_.is_being_removed(name); };
    for (const thrift::CapacityAdvice& advice : seen.advice) {
        if (std::min(advice.wanted, rules_.most) <= advice.have || std::ranges::none_of(advice.leaving, is_ours))
            continue;
        Step step;
        step.kind = Step::Kind::cancel;
        step.datacentre = advice.datacentre;
        // The step is repeated until it succeeds, but logged only once.
        const std::string sentence = "keeping " + kit::joined(advice.leaving) + ", because the load has risen again";
        if (logged_[advice.datacentre].insert(sentence).second) step.sentence = sentence;
        out.push_back(std::move(step));
        return true;
    }
    return false;
}

bool Autoscale::is_reserved(const Seen& seen, const std::string& name) const {
    return releasing_.contains(name) || seen.others.reserved.contains(name);
}

/// Prefers a name that another autoscaler has requested, so that the two requests result in one machine.
std::string Autoscale::name_to_request(const Seen& seen, const std::string& datacentre) const {
    std::set<std::string> taken = machines_.awaited();
    taken.merge(removed_.kept_names(seen));
    taken.insert(releasing_.begin(), releasing_.end());
    taken.insert(seen.others.reserved.begin(), seen.others.reserved.end());
    for (const std::string& name : machines_.unreturned(datacentre)) taken.insert(name);
    for (const std::string& name : seen.others.requested)
        if (kit::is_given_name(name, datacentre) && !taken.contains(name) && !is_in_use(seen, name)) return name;
    taken.merge(machines_.set_aside());
    taken.merge(removed_.reserved_names());
    return free_name(seen, datacentre, taken);
}

/// Requests machines if fewer nodes are waiting than are needed. Returns whether any requested machine has yet to
/// appear.
bool Autoscale::order(const Seen& seen, const thrift::CapacityAdvice& advice, const Lack& lack, std::size_t waiting,
                      std::int64_t now, std::vector<Step>& out) {
    // If a requested node started in the wrong data centre, request no more, because they would do the same.
    if (const thrift::NodeStanding* node = find_misplaced(seen, advice.datacentre)) {
        log_once(out, advice.datacentre,
                 node->name + " was requested in " + advice.datacentre + " but started in " + node->datacentre +
                     ": fix its node.datacentre or stop it. No more machines will be requested until then");
        return false;
    }
    std::size_t coming = machines_.count_coming(seen, advice.datacentre);
    for (; waiting + coming < std::min(lack.nodes, lack.machines); ++coming) {
        const std::optional<Place> where = machines_.place(seen, advice.datacentre, lack.where, now);
        if (!where) break;
        std::string name = name_to_request(seen, advice.datacentre);
        // A broken machine is one whose node never appeared. If the broken machines use up the rest of --max-nodes,
        // request one of their names again instead of a new name. The add command then starts a machine only if the
        // operator has stopped the broken one, so the limit is never exceeded.
        std::vector<std::string> broken = machines_.unreturned(advice.datacentre);
        // `lack.machines` already allows for those on which a former member is running.
        for (const std::string& idle : find_idle(seen, advice.datacentre, {})) std::erase(broken, idle);
        if (waiting + coming + broken.size() >= lack.machines) {
            name = broken.front();
            if (machines_.is_given_back(name) || is_reserved(seen, name) || seen.others.requested.contains(name)) break;
        }
        machines_.order(name, *where, now);
        Step step;
        step.kind = Step::Kind::add;
        step.datacentre = where->first;
        step.rack = where->second;
        step.nodes = {name};
        step.sentence = name_of(advice) + " " + lack.why + ": requesting " + name + " in rack " + where->second;
        out.push_back(std::move(step));
    }
    return coming != 0;
}

/// Returns the waiting nodes to add in one plan. Returns nothing while more are expected, so that data moves only once.
std::optional<std::vector<std::string>> Autoscale::find_newcomers(const Seen& seen,
                                                                  const thrift::CapacityAdvice& advice,
                                                                  const Lack& lack, std::int64_t now,
                                                                  std::vector<Step>& out) {
    std::vector<std::string> known = find_waiting(advice, now, out);
    // Wait for a new node that gossip reports but the capacity advice does not list yet. Do not wait for a node that
    // has the same name as a member, because the advice will never list it.
    const auto is_coming = [&](const thrift::NodeStanding& node) {
        return is_new(node) && is_in(node, advice.datacentre) && !is_member(seen, node.name) &&
               std::ranges::count(known, node.name) == 0 &&
               (!twins_.contains(node.name) || now - twins_.at(node.name).since < former_s);
    };
    if (std::ranges::any_of(seen.nodes, is_coming)) return std::nullopt;
    std::erase_if(known, [&](const auto& name) { return machines_.is_given_back(name) || is_reserved(seen, name); });
    // If no requested machine is expected, for example after a failed command, go on with the nodes that are waiting.
    if (known.size() < lack.nodes && rules_.adds && order(seen, advice, lack, known.size(), now, out))
        return std::nullopt;
    // No machine is requested in place of one with a full disk, because the next one would be set up in the same way.
    std::erase_if(known, [&seen](const std::string& name) { return has_no_room(seen, name); });
    known.resize(std::min(known.size(), lack.nodes));
    return known;
}

Autoscale::Lack Autoscale::lack_of(const Seen& seen, const thrift::CapacityAdvice& advice) const {
    Lack out;
    out.nodes = static_cast<std::size_t>(std::max(std::min(advice.wanted, rules_.most) - advice.have, 0));
    out.why = "needs " + units_text(advice, advice.wanted) + " and has " + std::to_string(advice.have);
    // The running machines of removed nodes cost money, so they count towards --max-nodes.
    const auto room = static_cast<std::size_t>(std::max(rules_.most - advice.have, 0));
    out.machines = room - std::min(room, find_idle(seen, advice.datacentre, machines_.awaited()).size());
    return out;
}

void Autoscale::grow(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now, std::vector<Step>& out) {
    const Lack lack = lack_of(seen, advice);
    const std::string& needs = lack.why;
    if (advice.wanted > rules_.most)
        log_once(out, advice.datacentre,
                 name_of(advice) + " " + needs + ", but --max-nodes is " + std::to_string(rules_.most));
    if (lack.nodes == 0) return;
    const auto newcomers = find_newcomers(seen, advice, lack, now, out);
    if (!newcomers) return;
    if (newcomers->size() < lack.nodes && lack.machines < lack.nodes && rules_.adds)
        log_once(out, advice.datacentre,
                 name_of(advice) + " " + needs + ", but --max-nodes is " + std::to_string(rules_.most) +
                     ". The machines of removed nodes are still running and count towards it: " +
                     advice_on_idle(seen, find_idle(seen, advice.datacentre, machines_.awaited())));
    if (newcomers->empty())
        return log_once(out, advice.datacentre, name_of(advice) + " " + needs + ", but no node is waiting to join");
    Step step;
    step.kind = Step::Kind::join;
    step.datacentre = advice.datacentre;
    step.nodes = *newcomers;
    step.sentence = name_of(advice) + " " + needs + ": adding " + kit::joined(step.nodes);
    out.push_back(std::move(step));
}

void Autoscale::shrink(const Seen& seen, const thrift::CapacityAdvice& advice, std::vector<Step>& out) {
    if (advice.have <= rules_.least || advice.leave.empty()) return;
    // Nodes of 0.15.0 and earlier do not set this field, and take idle processors as proof of spare capacity.
    if (advice.removable.empty())
        return log_once(out, advice.datacentre,
                        "removing no node, because the advice comes from a node that does not measure its disk: "
                        "upgrade all nodes");
    // Remove no node while members are still owed hints, because the hints would have to be moved too.
    if (std::ranges::any_of(seen.nodes, [](const auto& node) { return node.member && node.hints_owed != 0; })) return;
    if (const thrift::NodeStanding* silent = find_silent(seen))
        return log_once(out, advice.datacentre, "not scaling down until " + silent->name + " responds");
    Step step;
    step.kind = Step::Kind::leave;
    step.datacentre = advice.datacentre;
    step.nodes = advice.removable;
    step.nodes.resize(std::min(step.nodes.size(), static_cast<std::size_t>(advice.have - rules_.least)));
    const std::int32_t enough = std::max(advice.wanted, rules_.least);
    step.sentence =
        name_of(advice) + " needs only " + units_text(advice, enough) + ": removing " + kit::joined(step.nodes);
    out.push_back(std::move(step));
}

/// Gives up the autoscaler's machines that have long been waiting to join, because the load fell before they started.
void Autoscale::release_unneeded(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now) {
    const bool is_enough = advice.state == "steady" || advice.state == "quiet" || advice.state == "ample" ||
                           advice.state == "uneven" || advice.state == "slow";
    for (const thrift::NodeStanding& node : seen.nodes) {
        if (!is_in(node, advice.datacentre) || !is_new(node) || !is_own_name(node) || is_member(seen, node.name))
            continue;
        if (advice.state == "short" || advice.state == "blocked") unneeded_since_.erase(node.name);
        if (!is_enough || !rules_.returns) continue;
        if (now - unneeded_since_.try_emplace(node.name, now).first->second < spare_s) continue;
        if (seen.force_removed.contains(node.name)) continue;  // troubles() reports this machine.
        machines_.give_back(node.name, {node.datacentre, node.rack}, now);
        unneeded_since_.erase(node.name);
    }
    std::erase_if(unneeded_since_,
                  [&](const auto& one) { return is_member(seen, one.first) || !is_in_use(seen, one.first); });
}

/// Records when each member that is down was last heard from. The node that we poll may not know that time if it has
/// restarted itself. The time from the previous poll is then kept, or the current time is used if there is none.
void Autoscale::note_silent(const Seen& seen, std::int64_t now) {
    std::map<std::string, std::int64_t> silent;
    for (const thrift::NodeStanding& node : seen.nodes) {
        if (!node.member || node.state != "down") continue;
        const auto before = silent_since_.find(node.name);
        if (node.heard_ms_ago >= 0)
            silent[node.name] = now - node.heard_ms_ago / 1000;
        else
            silent[node.name] = before == silent_since_.end() ? now : before->second;
    }
    silent_since_ = std::move(silent);
}

/// Replaces a dead node only if it is the only one that is down, because a network partition looks like several dead
/// nodes.
void Autoscale::replace_dead(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now,
                             std::vector<Step>& out) {
    if (rules_.replace_dead_after == 0) return;
    if (find_dead(seen).size() != 1) return;
    const auto dead = std::ranges::find_if(seen.nodes, [&seen](const auto& node) { return is_dead(seen, node); });
    if (!is_in(*dead, advice.datacentre) || now - silent_since_.at(dead->name) < rules_.replace_dead_after) return;
    Step step;
    step.kind = Step::Kind::join;
    step.datacentre = advice.datacentre;
    step.dead = dead->name;
    step.sentence = dead->name + " went down while it was leaving: force-removing it";
    if (std::ranges::count(advice.leaving, dead->name) == 0) {
        // The replacement gets a new name. Under the dead node's name, the add command would find that a machine
        // already exists and would not start another.
        const auto room = static_cast<std::size_t>(std::max(rules_.most - advice.have, 0) + 1);
        const Lack lack{1, room, Place{dead->datacentre, dead->rack},
                        "needs a replacement for " + dead->name + ", which is down"};
        const auto newcomers = find_newcomers(seen, advice, lack, now, out);
        if (!newcomers) return;
        if (newcomers->empty())
            return log_once(out, advice.datacentre, dead->name + " is down, and no node is waiting to replace it");
        // The nodes that were requested for the load join in the same plan, so that the data moves only once.
        step.nodes = advice.waiting;
        std::erase_if(step.nodes, [&](const auto& name) {
            return name == newcomers->front() || machines_.is_given_back(name) || is_reserved(seen, name) ||
                   has_no_room(seen, name);
        });
        step.nodes.resize(std::min(step.nodes.size(), lack_of(seen, advice).nodes));
        step.nodes.insert(step.nodes.begin(), newcomers->front());
        step.sentence = dead->name + " is down: replacing it with " + kit::joined(step.nodes);
    }
    out.push_back(std::move(step));
}

std::map<std::string, std::string> Autoscale::troubles(const Seen& seen, std::int64_t now) const {
    const std::vector<std::string> dead = find_dead(seen);
    const auto is_overdue = [&](const std::string& name) {
        const auto since = silent_since_.find(name);
        return since != silent_since_.end() && now - since->second >= rules_.replace_dead_after;
    };
    std::map<std::string, std::string> out;
    for (const thrift::CapacityAdvice& advice : seen.advice) {
        std::vector<std::string> parts = machines_.troubles(seen, advice.datacentre, now);
        const std::vector<std::string> idle = find_idle(seen, advice.datacentre, machines_.awaited());
        if (const std::string obstacle = obstacle_to_growth(seen, advice, rules_, idle); !obstacle.empty())
            parts.push_back("cannot add nodes, because " + obstacle);
        if (rules_.replace_dead_after != 0 && dead.size() > 1 && std::ranges::any_of(advice.down, is_overdue))
            parts.push_back(
                "will not replace " + kit::joined(dead) +
                ", because several nodes being down may indicate a network partition: restart or force-remove them");
        std::ranges::move(removed_.troubles(seen, advice.datacentre), std::back_inserter(parts));
        for (const thrift::NodeStanding& node : seen.nodes) {
            const auto unneeded = unneeded_since_.find(node.name);
            if (is_new(node) && is_in(node, advice.datacentre) && seen.force_removed.contains(node.name) &&
                unneeded != unneeded_since_.end() && now - unneeded->second >= spare_s)
                parts.push_back("does not need " + node.name +
                                ", which may be the machine of a force-removed node: release it yourself");
        }
        if (const auto refusal = refusals_.find(advice.datacentre); refusal != refusals_.end())
            parts.push_back("had a plan rejected: " + refusal->second);
        for (const std::string& part : parts) {
            std::string& sentence = out[advice.datacentre];
            sentence += (sentence.empty() ? "autoscale " : "; it ") + part;
        }
    }
    return out;
}

void Autoscale::notice_restore(const Seen& seen, std::int64_t now, std::vector<Step>& out) {
    if (!is_outdated(seen) || !is_current(seen) || !reaches_majority(seen.nodes)) return older_since_.reset();
    if (!older_since_) older_since_ = now;
    if (now - *older_since_ < restored_after_s) return;
    log_once(out, "", "the cluster has returned to an earlier ring, as after a restore: continuing with that ring");
    epoch_ = seen.epoch;
    older_since_.reset();
    removed_.keep_all();
}

void Autoscale::release_due(const Seen& seen, std::int64_t now, std::vector<Step>& out) {
    const auto release = [&](const std::string& name, const Place& where, std::string sentence) {
        const bool is_own = kit::is_given_name(name, where.first);
        out.push_back({Step::Kind::remove, where.first, where.second, {name}, "", is_own, std::move(sentence)});
        releasing_.insert(name);
    };
    std::set<std::string> awaited = machines_.awaited();
    awaited.insert(seen.others.requested.begin(), seen.others.requested.end());
    removed_.look(seen, awaited, now);
    for (const auto& [name, broken] : machines_.to_return(seen, now)) {
        release(name, broken.where, "releasing machine " + name);
        out.back().requested = broken.requested;
    }
    for (const auto& [name, where] : removed_.due(seen, awaited, now))
        release(name, where, name + " has left the cluster");
}

std::vector<Step> Autoscale::next(const Seen& seen, std::int64_t now) {
    std::vector<Step> out;
    refusals_.clear();
    notice_restore(seen, now, out);
    // Ignore the report if the responding node has an outdated ring. Its advice would repeat the step that was just
    // taken, and it would describe newly added members as nodes that have left.
    if (is_outdated(seen)) {
        log_once(out, "", "waiting: the node that responded has not received the latest ring change yet");
        return out;
    }
    epoch_ = seen.epoch;
    for (std::string& sentence : machines_.look(seen, now)) out.emplace_back().sentence = std::move(sentence);
    release_due(seen, now, out);
    look_for_twins(seen, now);
    note_silent(seen, now);
    if (seen.moves) {
        const bool is_any_down = std::ranges::any_of(seen.advice, [](const auto& one) { return !one.down.empty(); });
        if (cancel_removal(seen, out) && !is_any_down) return out;
        // Dead nodes are replaced during rebalancing too, because the transfers would wait for them for ever.
        for (const thrift::CapacityAdvice& advice : seen.advice) {
            if (advice.down.empty()) {
                logged_.erase(advice.datacentre);
                continue;
            }
            log_once(out, advice.datacentre, advice.sentence);
            replace_dead(seen, advice, now, out);
        }
        return out;
    }
    // Only one plan can run at a time, so the data centre with the greatest relative shortage comes first.
    std::vector<thrift::CapacityAdvice> groups = seen.advice;
    std::ranges::stable_sort(groups, [](const auto& one, const auto& other) {
        return std::int64_t{one.wanted} * other.have > std::int64_t{other.wanted} * one.have;
    });
    for (const thrift::CapacityAdvice& advice : groups) {
        if (advice.state == "short") grow(seen, advice, now, out);
        if (advice.state == "ample") shrink(seen, advice, out);
        if (advice.state == "blocked") {
            // Advice to scale up contains figures that change at every poll, and each request is logged anyway.
            if (!advice.down.empty() && advice.wanted <= advice.have) log_once(out, advice.datacentre, advice.sentence);
            if (rules_.adds && advice.wanted > advice.have)
                order(seen, advice, lack_of(seen, advice), advice.waiting.size(), now, out);
            replace_dead(seen, advice, now, out);
        }
        release_unneeded(seen, advice, now);
        if (advice.state != "short" && advice.state != "blocked" && advice.state != "ample")
            logged_.erase(advice.datacentre);
        const bool has_plan = std::ranges::any_of(
            out, [](const Step& step) { return step.kind == Step::Kind::join || step.kind == Step::Kind::leave; });
        if (has_plan) break;
    }
    return out;
}

}  // namespace ashlar::cli::autoscale
