#include "server/planning/capacity_advice.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "kit/given_name.h"
#include "kit/machine_word.h"
#include "kit/text.h"
#include "server/planning/copy_bytes.h"

namespace ashlar::server {
namespace {

using State = CapacityAdvice::State;

constexpr Duration average_most = seconds(60);
/// Nodes are removed only if the remaining ones would stay below this fraction of the targets, in thousandths, so that
/// the next rise in load does not bring the removed nodes back.
constexpr std::uint32_t spare_milli = 800;
/// Adding a node is judged not to have helped only if the load per request has since risen above this percentage of its
/// earlier value.
constexpr std::uint32_t dearer_percent = 115;
constexpr std::uint32_t full_milli = 850, calm_milli = 500, waits_long_milli = 500;

std::uint32_t rounded_up(std::uint64_t amount, std::uint64_t of) {
    return static_cast<std::uint32_t>((amount + of - 1) / std::max<std::uint64_t>(of, 1));
}

std::string time_text(Duration time) {
    const std::int64_t whole = time.us / 1'000'000;
    if (whole < 60) return kit::text(whole, " s");
    if (whole < 7200 && (whole % 60 == 0 || whole >= 600)) return kit::text(whole / 60, " min");
    if (whole < 7200) return kit::text(whole / 60, " min ", whole % 60, " s");
    return kit::text(whole / 3600, " h");
}

std::string byte_text(std::uint64_t bytes) {
    return bytes < 10'000'000'000 ? kit::text(bytes / 1'000'000, " MB") : kit::text(bytes / 1'000'000'000, " GB");
}

/// Returns a sort key for choosing the node to remove: the node with the greatest key goes first. Nodes with generated
/// names go before those that an operator named, and "n10" goes before "n4".
auto stays_by(const CapacityNode& node) {
    const std::string& name = node.machine.empty() ? node.name : node.machine;
    return std::tuple(kit::is_given_name(name, node.datacentre), name.size(), View(name));
}

/// Returns the name by which a plan refers to the node, or to its whole machine if the machine runs several nodes.
std::string unit_word(const CapacityNode& node) {
    return node.machine.empty() ? node.name : kit::machine_word(node.machine);
}

/// Computes the advice for a data centre or cluster. It tests the conditions in docs/scaling.md until one applies.
class Judge {
public:
    Judge(const CapacityGroup& group, const CapacityHistory& history, const CapacityRules& rules)
        : group_(group),
          history_(history),
          rules_(rules),
          have_(history.have()),
          window_(std::min(average_most, Duration{rules.short_for.us / 3})),
          seen_(history.all(window_)) {
        if (!seen_.empty()) now_ = seen_.back();
        const std::uint64_t share = now_.data_bytes / std::max(have_, 1u);
        time_to_serve_ = rules.machine_time + seconds(static_cast<std::int64_t>(share / bytes_a_second));
        short_for_ = std::max(rules.short_for, Duration{time_to_serve_.us / 10});
        ample_for_ = std::max(rules.ample_for, Duration{time_to_serve_.us * 3});
        out_.counts_machines =
            std::ranges::any_of(group.nodes, [](const CapacityNode& node) { return !node.machine.empty(); });
        nodes_ = have_;
        if (out_.counts_machines) {
            nodes_ = static_cast<std::uint32_t>(
                std::ranges::count_if(group.nodes, [](const CapacityNode& node) { return node.capacity != 0; }));
            // The configured request rate is per node, so scale it to a whole machine.
            const std::uint64_t each = std::uint64_t{rules.requests} * std::max(nodes_, have_) / std::max(have_, 1u);
            rules_.requests = static_cast<std::uint32_t>(std::min<std::uint64_t>(each, UINT32_MAX));
        }
        need_ = needed(now_);
        out_.datacentre = group.datacentre;
        out_.have = out_.wanted = have_;
        out_.waiting = group.waiting;
        out_.busy_milli = busy(now_);
        for (const CapacityNode& node : group.nodes) {
            if (node.is_down) out_.down.push_back(node.name);
            if (node.capacity == 0) out_.leaving.push_back(node.name);
        }
    }

    CapacityAdvice advice() {
        if (seen_.empty()) conclude(State::blocked, "no advice yet: this node has just started");
        if (seen_.empty()) return std::move(out_);
        const bool is_decided =
            has_changed() || is_moving() || is_blocked() || is_short() || is_uneven() || is_slow() || is_ample();
        if (!is_decided)
            conclude(State::steady, kit::text(nodes_text(have_), have_ == 1 ? " is" : " are", " enough: ", use()));
        return std::move(out_);
    }

private:
    const char* unit() const { return out_.counts_machines ? "machine" : "node"; }
    std::string nodes_text(std::uint32_t count) const { return kit::text(count, " ", unit(), count == 1 ? "" : "s"); }
    std::uint32_t needed(const CapacitySample& load, std::uint32_t part_milli = 1000) const {
        return capacity_needed(load, have_, group_.replicas, rules_, part_milli);
    }
    std::uint32_t needed_by_load(const CapacitySample& load) const {
        CapacityRules only_load = rules_;
        only_load.disk_milli = only_load.requests = only_load.least = 0;
        return capacity_needed(load, have_, 1, only_load);
    }
    std::uint32_t busy(const CapacitySample& load) const {
        return static_cast<std::uint32_t>(load.load_milli / std::max(have_, 1u));
    }
    bool conclude(State state, std::string sentence) {
        out_.state = state;
        out_.sentence = (group_.datacentre.empty() ? "" : group_.datacentre + ": ") + std::move(sentence);
        return true;
    }

    /// Describes the measurement that determines how many nodes are needed, such as "71% busy".
    std::string cause(const CapacitySample& load) const {
        CapacityRules no_requests = rules_;
        no_requests.requests = 0;
        const std::uint32_t need = needed(load);
        if (needed_by_load(load) == need || need <= std::max(rules_.least, 1u))
            return kit::text(busy(load) / 10, "% busy");
        if (capacity_needed(load, have_, 1, no_requests) == need)
            return kit::text("disks ", disk_milli(load) / 10, "% full");
        return kit::text(load.requests / std::max(nodes_, 1u), " req/s per node");
    }
    static std::uint64_t disk_milli(const CapacitySample& load) {
        return load.disk_bytes == 0 ? 0 : load.data_bytes * 1000 / load.disk_bytes;
    }
    std::string use() const {
        std::string out = kit::text(busy(now_) / 10, "% busy");
        if (now_.disk_bytes != 0) out += kit::text(", disks ", disk_milli(now_) / 10, "% full");
        if (rules_.requests != 0) out += kit::text(", ", now_.requests / std::max(nodes_, 1u), " req/s per node");
        return out;
    }

    /// Returns how long the group has continuously needed more nodes.
    Duration lacking_for() const {
        Instant since = now_.at;
        for (auto at = seen_.rbegin(); at != seen_.rend() && needed(*at) > have_; ++at) since = at->at;
        return now_.at - since;
    }

    /// Returns true, and sets the advice to "no advice yet", if the ring has changed since the last sample. The history
    /// describes the old ring and no longer applies.
    bool has_changed() {
        const std::uint32_t have = count_units(group_);
        // The history is also stale if a rebalancing has ended since the last sample.
        const bool has_moved = history_.moves() && !group_.moves;
        if (have == have_ && !has_moved) return false;
        out_.have = out_.wanted = have;
        return conclude(State::moving, "no advice yet: the ring has just changed");
    }

    bool is_moving() {
        if (!group_.moves) return false;
        const auto leaving = std::ranges::find(group_.nodes, 0u, &CapacityNode::capacity);
        if (leaving == group_.nodes.end() || need_ <= have_ || lacking_for() < short_for_)
            return conclude(State::moving,
                            "no advice during rebalancing" + (out_.down.empty() ? "" : "; " + who_is_down()));
        out_.wanted = need_;
        return conclude(State::moving, kit::text(nodes_text(need_), " are needed, but ", unit_word(*leaving),
                                                 " is being removed. To keep it: ashlar cluster cancel"));
    }

    std::string who_is_down() const {
        const std::size_t all = group_.nodes.size(), heard = all - out_.down.size();
        if (heard * 2 <= all && all > 2) return kit::text("only ", heard, " of ", all, " nodes are reachable");
        const CapacityNode& first = *std::ranges::find_if(group_.nodes, &CapacityNode::is_down);
        const bool is_all_down = std::ranges::all_of(
            group_.nodes, [&](const CapacityNode& node) { return node.is_down || node.machine != first.machine; });
        const std::string name = is_all_down ? unit_word(first) : first.name;
        return kit::text(name, " is down. Start it, or force-remove it: ashlar cluster plan --dead ", name);
    }

    bool is_blocked() {
        if (!out_.down.empty()) return conclude(State::blocked, "no advice: " + who_is_down());
        const auto refused = std::ranges::find_if(group_.nodes, &CapacityNode::is_refused);
        return refused != group_.nodes.end() &&
               conclude(State::blocked, kit::text("no advice: ", refused->name,
                                                  " is running with incompatible plugins or an incompatible protocol "
                                                  "version; `ashlar status` shows the mismatch"));
    }

    /// Whether adding the last node failed to help, because the load per request has grown since. Disk usage and
    /// request rates are not compared, because added nodes always take their share of those.
    bool brought_no_relief() const {
        const auto& before = history_.before_growth();
        if (!before || now_.at - history_.since() < short_for_ || needed_by_load(now_) <= have_) return false;
        if (std::ranges::any_of(seen_, [this](const CapacitySample& load) { return needed(load) <= have_; }))
            return false;
        const std::uint64_t then = before->sample.load_milli * std::max<std::uint64_t>(now_.requests, 1);
        const std::uint64_t now = now_.load_milli * std::max<std::uint64_t>(before->sample.requests, 1);
        // The load per request must have grown by at least half as much as the cluster did: by 25% if the cluster grew
        // by 50%, for example. It must also have grown by more than its normal variation (dearer_percent).
        return now * 2 * before->have > then * (before->have + have_) && now * 100 > then * dearer_percent;
    }

    bool is_short() {
        if (need_ <= have_) return false;
        if (brought_no_relief()) {
            const auto& before = *history_.before_growth();
            return conclude(State::no_relief,
                            kit::text("adding the last ", unit(), " did not help: nodes were ",
                                      before.sample.load_milli / std::max(before.have, 1u) / 10, "% busy at ",
                                      before.sample.requests, " req/s before, and are ", busy(now_) / 10, "% busy at ",
                                      now_.requests,
                                      " req/s now. Look for a hot key, or for a table with a replica on every node"));
        }
        const Duration lacking = lacking_for();
        const std::string needs =
            kit::text("may need to scale up from ", have_, " to ", nodes_text(need_), ": ", cause(now_), " for ");
        if (lacking < short_for_)
            return conclude(State::rising, kit::text(needs, time_text(lacking), " (scaling up is advised after ",
                                                     time_text(short_for_), ")"));
        // Advise the smallest number of nodes that any recent sample needed, but at most twice the current number.
        // Ignore the first third of the waiting period, when the load may still have been rising.
        std::uint32_t least = 2 * have_;
        for (const CapacitySample& load : seen_)
            if (now_.at - load.at <= Duration{short_for_.us / 3 * 2}) least = std::min(least, needed(load));
        out_.wanted = std::max(least, have_ + 1);
        const std::string then =
            group_.waiting.empty()
                ? kit::text("A new ", unit(), " would receive its data in about ", time_text(time_to_serve_))
                : kit::text(group_.waiting.front(), " is waiting to join: ashlar cluster plan --join ",
                            group_.waiting.front());
        return conclude(State::lacking, kit::text("scale up from ", have_, " to ", nodes_text(out_.wanted), ": ",
                                                  cause(now_), " for ", time_text(lacking), ". ", then));
    }

    bool is_uneven() {
        const auto busiest = std::ranges::max_element(group_.nodes, {}, &CapacityNode::busy_milli);
        if (group_.nodes.size() < 2 || busiest->busy_milli <= full_milli) return false;
        if (!busiest->hot_key.empty())
            return conclude(State::uneven,
                            kit::text(busiest->name, " is ", busiest->busy_milli / 10, "% busy because of one hot ",
                                      busiest->is_group_hot ? "key group, " : "key, ", busiest->hot_key,
                                      ": adding nodes or rebalancing would not help"));
        std::uint64_t others = 0;
        for (const CapacityNode& node : group_.nodes) others += node.busy_milli;
        others = (others - busiest->busy_milli) / (group_.nodes.size() - 1);
        return conclude(
            State::uneven,
            kit::text(busiest->name, " is ", busiest->busy_milli / 10, "% busy while the other nodes average ",
                      others / 10,
                      "%: adding nodes would not help. To move partitions off it: ashlar cluster plan balance"));
    }

    bool is_slow() {
        const bool any_waits = std::ranges::any_of(group_.nodes, [](const CapacityNode& node) {
            return node.load_milli >= waits_long_milli && node.busy_milli != 0 && node.busy_milli < calm_milli;
        });
        if (!any_waits) return false;
        // The node that reports long waits may be waiting for another replica, so ask the slow log for the cause.
        const std::string cause = group_.slow_cause ? group_.slow_cause() : "";
        return conclude(State::slow,
                        kit::text("requests are slow although their coordinators are not busy",
                                  cause.empty() ? "" : ", and on this node most of them waited for " + cause,
                                  ". Run `ashlar slow` to see where the time goes. Adding nodes would not help"));
    }

    bool is_ample() {
        const std::uint32_t spare = needed(now_, spare_milli);
        if (spare >= have_) return false;
        const auto silent = std::ranges::find_if(
            group_.nodes, [](const CapacityNode& node) { return node.capacity != 0 && node.busy_milli == 0; });
        if (silent != group_.nodes.end())
            return conclude(State::blocked, kit::text("no advice: ", silent->name, " has not reported its load yet"));
        const auto refilled = std::ranges::find(group_.nodes, true, &CapacityNode::is_refilled);
        if (refilled != group_.nodes.end())
            return conclude(State::blocked, kit::text("no advice: ", refilled->name, " is still being rebuilt"));
        const std::vector<CapacitySample> waited = history_.last(ample_for_, window_);
        std::uint32_t highest = 0, busiest = 0;
        for (const CapacitySample& load : waited) {
            highest = std::max(highest, load.is_whole ? needed(load, spare_milli) : have_);
            busiest = std::max(busiest, busy(load));
        }
        if (waited.empty() || highest >= have_) return conclude_quiet(spare);
        // Remove at most a quarter of the nodes, so that one rebalancing finishes before more nodes leave.
        out_.wanted = std::max(highest, have_ - std::max(have_ / 4, 1u));
        const CapacityNode& leaver = *leaver_of_largest_rack();
        out_.leave = unit_word(leaver);
        std::uint64_t bytes = 0;
        for (const CapacityNode& node : group_.nodes) bytes += unit_word(node) == out_.leave ? node.data_bytes : 0;
        return conclude(State::ample, kit::text("scale down from ", have_, " to ", nodes_text(out_.wanted),
                                                ": at most ", busiest / 10, "% busy in the last ",
                                                time_text(ample_for_), ". To remove ", out_.leave, " and move ",
                                                byte_text(bytes), ": ashlar cluster plan --leave ", out_.leave));
    }

    bool conclude_quiet(std::uint32_t spare) {
        Instant since = now_.at;
        for (auto at = seen_.rbegin(); at != seen_.rend() && needed(*at, spare_milli) < have_; ++at) since = at->at;
        return conclude(State::quiet,
                        kit::text("may be able to scale down from ", have_, " to ", nodes_text(spare), ": ", use(),
                                  "; load has been low for ", time_text(std::min(now_.at - since, ample_for_)),
                                  " (scaling down is advised after ", time_text(ample_for_), ")"));
    }

    const CapacityNode* leaver_of_largest_rack() const {
        const auto in_rack = [this](const CapacityNode& node) {
            return std::ranges::count(group_.nodes, node.rack, &CapacityNode::rack);
        };
        return &*std::ranges::max_element(group_.nodes, [&](const CapacityNode& one, const CapacityNode& other) {
            return in_rack(one) != in_rack(other) ? in_rack(one) < in_rack(other) : stays_by(one) < stays_by(other);
        });
    }

    const CapacityGroup& group_;
    const CapacityHistory& history_;
    CapacityRules rules_;  ///< The targets for one node, or for one machine if machines run several nodes.
    std::uint32_t have_;
    std::uint32_t nodes_ = 0;  ///< The number of nodes. It exceeds `have_` if `have_` counts machines.
    Duration window_;
    std::vector<CapacitySample> seen_;  ///< Averages since the last ring change.
    CapacitySample now_{};
    Duration time_to_serve_{0};  ///< The time from requesting a new node until it serves.
    Duration short_for_{0}, ample_for_{0};
    std::uint32_t need_ = 0;
    CapacityAdvice out_;
};

}  // namespace

std::uint32_t count_units(const CapacityGroup& group) {
    std::set<View> machines;
    std::uint32_t out = 0;
    for (const CapacityNode& node : group.nodes)
        if (node.capacity != 0 && (node.machine.empty() || machines.insert(node.machine).second)) ++out;
    return out;
}

std::uint32_t capacity_needed(const CapacitySample& load, std::uint32_t have, std::uint32_t replicas,
                              const CapacityRules& rules, std::uint32_t part_milli) {
    const auto target = [part_milli](std::uint64_t rule) {
        return std::max<std::uint64_t>(rule * part_milli / 1000, 1);
    };
    // Never advise shrinking below the number of replicas. If the cluster is already smaller than that, do not advise
    // growing for that reason alone.
    std::uint32_t need =
        std::max({std::min(replicas, have), rules.least, rounded_up(load.load_milli, target(rules.load_milli)), 1u});
    if (rules.requests != 0) need = std::max(need, rounded_up(load.requests, target(rules.requests)));
    if (rules.disk_milli != 0 && load.disk_bytes != 0) {
        const std::uint64_t full =
            load.data_bytes / 1000 * 1'000'000 / std::max<std::uint64_t>(load.disk_bytes / 1000, 1);
        need = std::max(need, rounded_up(full * have, target(rules.disk_milli) * 1000));
    }
    return need;
}

CapacityAdvice advise(const CapacityGroup& group, const CapacityHistory& history, const CapacityRules& rules) {
    return Judge(group, history, rules).advice();
}

}  // namespace ashlar::server
