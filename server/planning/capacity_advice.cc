#include "server/planning/capacity_advice.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "kit/given_name.h"
#include "kit/joined.h"
#include "kit/machine_word.h"
#include "kit/text.h"
#include "server/planning/capacity_need.h"

namespace ashlar::server {
namespace {

using State = CapacityAdvice::State;

constexpr Duration average_most = seconds(60);
constexpr std::uint32_t full_milli = 850, calm_milli = 500, waits_long_milli = 500;
/// Above this backlog, compaction runs at full speed, so fewer nodes could not keep up.
constexpr std::uint64_t backlog_most_percent = 50;
/// A size that had to be restored is kept until the traffic has fallen to this percentage.
constexpr std::uint64_t fallen_traffic_percent = 75;
/// The traffic is averaged over this many times CapacityRules::short_for, which is a quarter of an hour by default.
constexpr std::int64_t averaged_waits = 5;
/// A removal must be worth the data that it moves, so it waits this long for each megabyte on a node, up to a day.
constexpr Duration wait_for_a_megabyte = milliseconds(170), data_wait_most = seconds(24 * 3600);
/// The copies of the data that may move in 24 hours, in thousandths. The rest of three copies is left for growth beyond
/// the day's largest size, which is never refused.
constexpr std::uint64_t moved_a_day_milli = 2700;
/// A node that has run for less than a day leaves more, because it may not have seen the day's peak.
constexpr std::uint64_t moved_on_first_day_milli = 2000;
/// Less data than this costs too little to need a budget.
constexpr std::uint64_t budgeted_bytes_least = 1'000'000'000;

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

/// Returns the number of racks if each holds a full copy, and otherwise 1. A node then relieves only its own rack.
std::uint32_t step_of(const CapacityGroup& group) {
    std::set<std::pair<View, View>> racks;
    for (const CapacityNode& node : group.nodes)
        if (node.capacity != 0) racks.emplace(node.datacentre, node.rack);
    return racks.size() == group.replicas ? std::max(group.replicas, 1u) : 1;
}

/// Chooses the nodes or machines to remove, each from the rack that is then the largest.
std::vector<std::string> choose_leavers(std::vector<CapacityNode> nodes, std::uint32_t count) {
    std::vector<std::string> out;
    while (out.size() < count && !nodes.empty()) {
        std::map<View, std::size_t> racks;
        for (const CapacityNode& node : nodes) ++racks[node.rack];
        const auto rank = [&racks](const CapacityNode& node) { return std::pair(racks[node.rack], stays_by(node)); };
        out.push_back(unit_word(*std::ranges::max_element(nodes, {}, rank)));
        std::erase_if(nodes, [&out](const CapacityNode& node) { return unit_word(node) == out.back(); });
    }
    return out;
}

/// Returns why the cluster cannot rely on this node to take over more data, or nullptr if it can.
const char* obstacle_to_shrinking(const CapacityNode& node) {
    if (node.busy_milli == 0) return " has not reported its load yet";
    if (!node.reports_resources) return " does not report the load of its disk: upgrade it";
    if (node.is_suspect) return " may be down";
    if (!node.is_writable) return " cannot store writes; `ashlar status` shows why";
    if (node.has_damaged_file) return " has a damaged data file";
    return node.is_refilled ? " is still being rebuilt" : nullptr;
}

/// Returns the part of the data that moves when the number of nodes changes in one plan, in thousandths.
std::uint64_t moved_milli(std::uint64_t from, std::uint64_t to) {
    const std::uint64_t larger = std::max({from, to, std::uint64_t{1}});
    return (larger - std::min(from, to)) * 1000 / larger;
}

/// Whether the day's budget covers shrinking to `wanted` nodes, and then growing back to the day's largest size in the
/// most expensive way, which is one node at a time.
bool can_afford_removal(const CapacityHistory& history, std::uint32_t wanted) {
    std::uint64_t total = moved_milli(history.have(), wanted);
    std::uint32_t largest = history.have();
    for (const CapacityHistory::Resize& resize : history.resizes()) {
        total += moved_milli(resize.from, resize.to);
        largest = std::max(largest, resize.from);
    }
    for (std::uint32_t size = wanted; size < largest; ++size) total += moved_milli(size, size + 1);
    return total <= (history.covers_a_day() ? moved_a_day_milli : moved_on_first_day_milli);
}

/// Computes the advice for a data centre or cluster. It tests the conditions in docs/scaling.md until one applies.
class Judge {
public:
    Judge(const CapacityGroup& group, const CapacityHistory& history, const CapacityRules& rules)
        : group_(group),
          history_(history),
          have_(history.have()),
          least_(std::max({std::min(group.replicas, have_), rules.least, 1u})),
          need_(history, rules,
                static_cast<std::uint32_t>(
                    std::ranges::count_if(group.nodes, [](const CapacityNode& node) { return node.capacity != 0; }))),
          window_(std::min(average_most, Duration{rules.short_for.us / 3})) {
        for (const CapacitySample& latest : history.last(Duration{0}, window_)) now_ = latest;
        const std::uint64_t share = now_.data_bytes / std::max(have_, 1u);
        time_to_serve_ = rules.machine_time + seconds(static_cast<std::int64_t>(group.rate.seconds_for(share)));
        short_for_ = rules.short_for;
        averaged_for_ = Duration{short_for_.us * averaged_waits};
        worth_following_ = short_for_ + rules.machine_time;
        const Duration data_wait{wait_for_a_megabyte.us * static_cast<std::int64_t>(share / 1'000'000)};
        ample_for_ = std::max(rules.ample_for, std::min(data_wait, data_wait_most));
        out_.counts_machines =
            std::ranges::any_of(group.nodes, [](const CapacityNode& node) { return !node.machine.empty(); });
        out_.datacentre = group.datacentre;
        out_.have = out_.wanted = have_;
        out_.step = step_of(group);
        out_.resource = need_.scarcest(now_);
        out_.waiting = group.waiting;
        out_.busy_milli = busy(now_);
        for (const CapacityNode& node : group.nodes) {
            if (node.is_down) out_.down.push_back(node.name);
            if (node.capacity == 0) out_.leaving.push_back(node.name);
        }
    }

    CapacityAdvice advice() {
        if (history_.is_empty()) {
            conclude(State::blocked, "no advice yet: this node has just started");
            return std::move(out_);
        }
        const bool is_decided = has_changed() || is_moving() || is_blocked() || is_short() || is_stalled() ||
                                is_uneven() || is_slow() || is_ample();
        if (!is_decided)
            conclude(State::steady,
                     kit::text(nodes_text(have_), have_ == 1 ? " is" : " are", " enough: ", need_.use(now_)));
        return std::move(out_);
    }

private:
    const char* unit() const { return out_.counts_machines ? "machine" : "node"; }
    std::string nodes_text(std::uint32_t count) const { return kit::text(count, " ", unit(), count == 1 ? "" : "s"); }
    std::uint32_t in_steps(std::uint32_t count) const { return (count + out_.step - 1) / out_.step * out_.step; }
    std::uint32_t busy(const CapacitySample& load) const {
        return static_cast<std::uint32_t>(load.load_milli / std::max(have_, 1u));
    }
    bool conclude(State state, std::string sentence) {
        out_.state = state;
        out_.sentence = (group_.datacentre.empty() ? "" : group_.datacentre + ": ") + std::move(sentence);
        return true;
    }

    /// Subtracts the load of hot keys, which more nodes could not share. A hot key is reported with a delay, so what
    /// is known now applies to earlier samples too.
    CapacitySample without_hot_keys(CapacitySample load) const {
        load.load_milli -= std::min(load.load_milli, std::max(load.hot_load_milli, now_.hot_load_milli));
        load.requests -= std::min(load.requests, std::max(load.hot_requests, now_.hot_requests));
        return load;
    }

    struct Shortage {
        Duration lasted{0};        ///< The total time for which more nodes were recently needed.
        std::uint32_t wanted = 0;  ///< The advised number of nodes, or 0 until the shortage has lasted long enough.
        CapacitySample load{};     ///< The load from which `wanted` follows.
    };

    bool is_lacking(const CapacitySample& load) const {
        return std::max(need_.at_target(without_hot_keys(load)), least_) > have_;
    }

    /// The cluster is sized for the average traffic, so no burst can make it larger than its busiest quarter of an hour
    /// justifies.
    Shortage shortage() const {
        if (is_removal_harmful()) return {window_, history_.before()->have, now_};
        const CapacitySample average = history_.with_average_traffic(now_, averaged_for_);
        Shortage out{.load = without_hot_keys(average)};
        if (!is_lacking(now_) && !is_lacking(average)) return out;
        // These averages are short, because they make a spike seem longer than it was.
        const Duration span = std::max(averaged_for_, CapacityHistory::pause + CapacityHistory::pause);
        const std::vector<CapacitySample> recent = history_.last(span, Duration{window_.us / 2});
        for (std::size_t at = 1; at < recent.size(); ++at)
            if (is_lacking(recent[at])) out.lasted = out.lasted + (recent[at].at - recent[at - 1].at);
        if (!is_lacking(average) || out.lasted < (is_lacking(now_) ? short_for_ : worth_following_)) return out;
        const std::uint32_t needed = need_.at_target(out.load), size = need_.after_growth(out.load);
        // The margin alone does not justify another round of racks.
        out.wanted = needed > have_ ? std::max(in_steps(needed), size - size % out_.step) : 0;
        out.wanted = std::max(std::min(out.wanted, std::max(2 * have_, in_steps(have_ + 1))), least_);
        return out;
    }

    /// Whether the same traffic has exceeded a target since nodes were removed. Nothing predicts when a cache becomes
    /// too small, so such a removal is undone without the usual wait.
    bool is_removal_harmful() const {
        const Duration passed = now_.at - history_.since();
        if (group_.moves || passed < window_ || passed > ample_for_ || !history_.has_removal_hurt(now_)) return false;
        return std::ranges::all_of(
            history_.last(window_, Duration{window_.us / 2}),
            [this](const CapacitySample& load) { return need_.at_target(without_hot_keys(load)) > have_; });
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
        const Shortage lack = leaving == group_.nodes.end() ? Shortage{} : shortage();
        if (lack.wanted == 0)
            return conclude(State::moving,
                            "no advice during rebalancing" + (out_.down.empty() ? "" : "; " + who_is_down()));
        out_.wanted = std::max({need_.at_target(lack.load), least_, have_ + 1});
        return conclude(State::moving, kit::text(nodes_text(out_.wanted), " are needed, but ", unit_word(*leaving),
                                                 " is being removed. To keep it: ashlar cluster cancel"));
    }

    bool hears_majority() const { return group_.nodes.size() <= 2 || out_.down.size() * 2 < group_.nodes.size(); }

    std::string who_is_down() const {
        const std::size_t all = group_.nodes.size(), heard = all - out_.down.size();
        if (!hears_majority()) return kit::text("only ", heard, " of ", all, " nodes are reachable");
        const CapacityNode& first = *std::ranges::find_if(group_.nodes, &CapacityNode::is_down);
        const bool is_all_down = std::ranges::all_of(
            group_.nodes, [&](const CapacityNode& node) { return node.is_down || node.machine != first.machine; });
        const std::string name = is_all_down ? unit_word(first) : first.name;
        if (all <= group_.replicas) return name + " is down. Start it, or replace it with a new node of the same name";
        return kit::text(name, " is down. Start it, or force-remove it: ashlar cluster plan --dead ", name);
    }

    bool is_blocked() {
        if (!out_.down.empty()) {
            // No node can join now, but machines take minutes to start, so they can be requested already.
            const Shortage lack = hears_majority() ? shortage() : Shortage{};
            if (lack.wanted == 0) return conclude(State::blocked, "no advice: " + who_is_down());
            return conclude(State::blocked, kit::text(advise_growth(lack), ". No node can join while ", who_is_down()));
        }
        const auto refused = std::ranges::find_if(group_.nodes, &CapacityNode::is_refused);
        return refused != group_.nodes.end() &&
               conclude(State::blocked, kit::text("no advice: ", refused->name,
                                                  " is running with incompatible plugins or an incompatible protocol "
                                                  "version; `ashlar status` shows the mismatch"));
    }

    /// Whether adding the last nodes failed to help, because the load per request has grown since. Stored data and
    /// request rates are not compared, because added nodes always take their share of those.
    bool brought_no_relief(const Shortage& lack) const {
        const auto& before = history_.before();
        const NodeResource resource = need_.scarcest(lack.load);
        if (!before || before->have > have_ || is_stored_data(resource) || resource == NodeResource::requests)
            return false;
        const auto is_enough = [this](const CapacitySample& load) {
            return need_.at_target(without_hot_keys(load)) <= have_;
        };
        if (std::ranges::any_of(history_.last(now_.at - history_.since(), window_), is_enough)) return false;
        // The load per request must have grown by at least half as much as the cluster did: by 25% if the cluster grew
        // by 50%, for example.
        return history_.is_dearer(now_, 50 * (before->have + have_) / std::max(before->have, 1u));
    }

    /// Whether the fullest disk has not been emptier at any time since nodes were last added, and more data does not
    /// explain that. Either other files are filling that disk, or its node has more than its share of the data.
    bool freed_no_space(const Shortage& lack) const {
        const auto& before = history_.before();
        if (!before || before->have >= have_ || need_.scarcest(lack.load) != NodeResource::space) return false;
        if (now_.data_bytes / have_ > before->sample.data_bytes / std::max(before->have, 1u) / 10 * 11) return false;
        const auto is_emptier = [&before](const CapacitySample& load) {
            return load.is_whole && load.space_milli < before->sample.space_milli;
        };
        return !is_emptier(now_) &&
               std::ranges::none_of(history_.last(now_.at - history_.since(), average_most), is_emptier);
    }

    /// Sets the advised size, and returns the reason for it.
    std::string advise_growth(const Shortage& lack) {
        out_.wanted = lack.wanted;
        out_.resource = need_.scarcest(lack.load);
        const std::string when = is_removal_harmful()       ? " since the last removal"
                                 : is_by_traffic(lack.load) ? ", averaged over " + time_text(averaged_for_)
                                                            : " for at least " + time_text(lack.lasted);
        return kit::text("scale up from ", have_, " to ", nodes_text(lack.wanted), ": ", cause(lack.load), when);
    }

    bool is_by_traffic(const CapacitySample& load) const {
        return need_.at_target(load) > have_ && !is_stored_data(need_.scarcest(load));
    }

    std::string cause(const CapacitySample& load) const {
        return need_.at_target(load) > have_ ? need_.cause(load) : kit::text("below the minimum of ", least_);
    }

    bool is_short() {
        const Shortage lack = shortage();
        if (lack.wanted == 0) {
            const CapacitySample load = without_hot_keys(now_);
            const std::uint32_t need = std::max(need_.at_target(load), least_);
            if (need <= have_) return false;
            const std::string condition =
                is_by_traffic(load) ? ", once the average over " + time_text(averaged_for_) + " is too high as well"
                                    : "";
            return conclude(State::rising,
                            kit::text("may need to scale up from ", have_, " to ", nodes_text(need), ": ", cause(load),
                                      " for ", time_text(lack.lasted), " (scaling up is advised after ",
                                      time_text(short_for_), condition, ")"));
        }
        if (least_ <= have_ && freed_no_space(lack))
            return conclude(State::no_relief,
                            kit::text("adding the last ", unit(), " did not help: ", need_.cause(lack.load),
                                      ". Look for other files on that disk, or run: ashlar cluster plan balance"));
        if (least_ <= have_ && brought_no_relief(lack)) {
            const auto& before = *history_.before();
            return conclude(State::no_relief,
                            kit::text("adding the last ", unit(), " did not help: nodes were ",
                                      work_milli(before.sample) / std::max(before.have, 1u) / 10, "% busy at ",
                                      before.sample.requests, " req/s before, and are ",
                                      work_milli(now_) / std::max(have_, 1u) / 10, "% busy at ", now_.requests,
                                      " req/s now. Look for a hot key, or for a table with a replica on every node"));
        }
        const std::string then =
            group_.waiting.empty()
                ? kit::text("A new ", unit(), " would receive its data in about ", time_text(time_to_serve_),
                            group_.rate.is_measured ? "" : " (at an assumed rate, as none has been measured yet)")
                : kit::text(group_.waiting.front(), " is waiting to join: ashlar cluster plan --join ",
                            group_.waiting.front());
        return conclude(State::lacking, kit::text(advise_growth(lack), ". ", then));
    }

    bool is_stalled() {
        const auto node = std::ranges::find_if(group_.nodes, &CapacityNode::is_stalled_by_one_key);
        if (node == group_.nodes.end()) return false;
        // The hot key is found by counting requests, so it is not necessarily the key that receives the most bytes.
        return conclude(
            State::uneven,
            kit::text(node->name, " is delaying writes because compaction cannot keep up with one key: ",
                      "adding nodes or rebalancing would not help",
                      node->hot_key.empty() ? ""
                                            : kit::text(". Its busiest ", node->is_group_hot ? "key group" : "key",
                                                        " is ", node->hot_key)));
    }

    bool is_uneven() {
        if (group_.nodes.size() < 2) return false;
        // A target can still be exceeded here, but only because of a hot key.
        const bool is_hot = need_.at_target(now_) > have_;
        const auto busiest = std::ranges::max_element(group_.nodes, {}, [is_hot](const CapacityNode& node) {
            return std::pair(is_hot && !node.hot_key.empty(), node.busy_milli);
        });
        if (!busiest->hot_key.empty() && (is_hot || busiest->busy_milli > full_milli))
            return conclude(
                State::uneven,
                kit::text(busiest->name,
                          busiest->busy_milli > full_milli ? kit::text(" is ", busiest->busy_milli / 10, "% busy")
                                                           : std::string(" is above its target"),
                          " because of one hot ", busiest->is_group_hot ? "key group, " : "key, ", busiest->hot_key,
                          ": adding nodes or rebalancing would not help"));
        if (busiest->busy_milli <= full_milli) return false;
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
        // Disks that have only just become busy are not yet above their target on average, but more nodes will help.
        const CapacitySample latest = history_.last(Duration{0}, Duration{0}).back();
        if (latest.median_disk_milli >= calm_milli || latest.slowed_milli >= calm_milli * have_) return false;
        // The node that reports long waits may be waiting for another replica, so ask the slow log for the cause.
        const std::string cause = group_.slow_cause ? group_.slow_cause() : "";
        return conclude(State::slow,
                        kit::text("requests are slow although their coordinators are not busy",
                                  cause.empty() ? "" : ", and on this node most of them waited for " + cause,
                                  ". Run `ashlar slow` to see where the time goes"));
    }

    /// Returns the smallest permitted size that would keep this load safely below all targets.
    std::uint32_t smallest_for(const CapacitySample& load) const {
        return std::max(in_steps(need_.after_removal(load)), least_);
    }

    /// Returns the size that is known to suffice for this load.
    std::uint32_t enough_for(const CapacitySample& load) const {
        if (load.backlog_percent > backlog_most_percent) return have_;
        const auto& harmful = history_.before_harmful_removal();
        const bool would_hurt = harmful && load.requests * 100 > harmful->sample.requests * fallen_traffic_percent;
        return std::max(smallest_for(load), would_hurt ? harmful->have : 0);
    }

    bool is_ample() {
        if (smallest_for(now_) >= have_) return false;
        for (const CapacityNode& node : group_.nodes)
            if (const char* why = obstacle_to_shrinking(node))
                return conclude(State::blocked, kit::text("no advice: ", node.name, why));
        if (now_.backlog_percent > backlog_most_percent)
            return conclude(State::steady,
                            kit::text(nodes_text(have_), " are kept, because a node has a compaction backlog of ",
                                      now_.backlog_percent, "%: ", need_.use(now_)));
        if (enough_for(now_) >= have_) return false;
        const std::vector<CapacitySample> waited = history_.last(ample_for_, window_);
        std::uint32_t highest = 0, busiest = 0;
        Instant low_since = std::max(history_.since(), Instant{now_.at.us - ample_for_.us});
        for (const CapacitySample& load : waited) {
            const std::uint32_t enough = load.is_whole ? enough_for(load) : have_;
            if (enough >= have_) low_since = load.at;
            highest = std::max(highest, enough);
            busiest = std::max(busiest, busy(load));
        }
        if (highest >= have_ || now_.at - low_since < ample_for_)
            return conclude(State::quiet,
                            kit::text("may be able to scale down from ", have_, " to ", nodes_text(enough_for(now_)),
                                      ": ", need_.use(now_), "; load has been low for ", time_text(now_.at - low_since),
                                      " (scaling down is advised after ", time_text(ample_for_), ")"));
        // Remove at most a quarter of the nodes, or one of each rack, because a smaller cache can have sudden effects.
        std::uint32_t wanted = std::max(highest, (have_ - std::max(have_ / 4, 1u)) / out_.step * out_.step);
        while (wanted < have_ && now_.data_bytes >= budgeted_bytes_least && !can_afford_removal(history_, wanted))
            wanted = in_steps(wanted + 1);
        if (wanted >= have_)
            return conclude(
                State::steady,
                kit::text(nodes_text(have_),
                          " are kept, because scaling has moved much data in the last 24 h: ", need_.use(now_)));
        out_.wanted = wanted;
        out_.removable = choose_leavers(group_.nodes, have_ - out_.wanted);
        std::uint64_t bytes = 0;
        for (const CapacityNode& node : group_.nodes)
            if (std::ranges::count(out_.removable, unit_word(node)) != 0) bytes += node.data_bytes;
        std::string options;
        for (const std::string& leaver : out_.removable) options += " --leave " + leaver;
        return conclude(State::ample, kit::text("scale down from ", have_, " to ", nodes_text(out_.wanted),
                                                ": at most ", busiest / 10, "% busy in the last ",
                                                time_text(ample_for_), ". To remove ", kit::joined(out_.removable),
                                                " and move ", byte_text(bytes), ": ashlar cluster plan", options));
    }

    const CapacityGroup& group_;
    const CapacityHistory& history_;
    std::uint32_t have_;
    std::uint32_t least_;  ///< A group that has fewer nodes than replicas does not grow for that reason alone.
    CapacityNeed need_;
    Duration window_;
    CapacitySample now_{};
    Duration time_to_serve_{0};  ///< The time from requesting a new node until it serves.
    Duration short_for_{0}, averaged_for_{0}, ample_for_{0};
    /// A shortage that is over counts only if it lasted this long, so that a new machine could have started.
    Duration worth_following_{0};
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

CapacityAdvice advise(const CapacityGroup& group, const CapacityHistory& history, const CapacityRules& rules) {
    return Judge(group, history, rules).advice();
}

}  // namespace ashlar::server
