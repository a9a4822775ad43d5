#include "server/planning/load_plan.h"

#include <algorithm>

#include "kit/text.h"
#include "server/planning/plan_figures.h"

namespace ashlar::server {
namespace {

/// Below this many requests per minute in the whole cluster, the load is too random to be worth balancing.
constexpr std::uint64_t requests_least = 600;
/// Balancing is worthwhile only if the busiest member has at least 1.1 times the mean load, and the plan lowers that
/// ratio by at least 0.05. Both constants are in thousandths.
constexpr std::uint32_t busy_least = 1100;
constexpr std::uint32_t busy_gain = 50;
/// A plan evens out disk usage instead of requests if the fullest disk is at least 70% full, and 10 percentage points
/// above the mean. The plan must then lower that disk's usage by at least 5 points.
constexpr std::uint64_t full_least = 70;
constexpr std::uint64_t full_apart = 10;
constexpr std::uint64_t full_gain = 5;

/// Formats thousandths, for example 1042 as "1.04".
std::string ratio(std::uint32_t milli) {
    const std::uint32_t hundredths = (milli + 5) / 10;
    return kit::text(hundredths / 100, ".", hundredths / 10 % 10, hundredths % 10);
}

std::uint64_t percent(std::uint64_t used, std::uint64_t size) {
    return size == 0 ? 0 : used / (size / 100 + 1);
}

struct Disks {
    std::uint64_t fullest = 0;  ///< The usage of the fullest disk, in percent.
    std::uint64_t mean = 0;
    std::uint64_t used = 0, size = 0;
    std::uint64_t largest = 0;
    bool scarce() const { return fullest >= full_least && fullest >= mean + full_apart; }
};
Disks sum_of(const std::vector<DiskUse>& disks) {
    Disks out;
    for (const DiskUse& disk : disks) {
        if (disk.size == 0) continue;
        out.fullest = std::max(out.fullest, percent(disk.used, disk.size));
        out.used += disk.used;
        out.size += disk.size;
        out.largest = std::max(out.largest, disk.size);
    }
    out.mean = percent(out.used, out.size);
    return out;
}

/// Weights are fixed-point numbers in which this value represents 1.
constexpr std::uint64_t weight_one = 64;

/// Returns a member's weight for a plan that evens out disk usage, for use when partition sizes are known. The weight
/// is proportional to the size of the disk, and a disk of unknown size counts as the largest.
std::uint64_t weight_by_size(const DiskUse& disk, const Disks& all) {
    return disk.size == 0 ? weight_one : std::max<std::uint64_t>(disk.size / (all.largest / weight_one + 1), 1);
}

/// Returns the factor by which a member's current share of the ring must change for all disks to become equally full.
/// It is used instead of weight_by_size() when partition sizes are unknown.
std::uint64_t factor_by_fill(const DiskUse& disk, const Disks& all) {
    constexpr std::uint64_t most = 4;
    if (disk.size == 0) return weight_one;
    const std::uint64_t due = disk.size / (all.size / 1000 + 1) * (all.used / 1000);
    return std::clamp(due / (disk.used / weight_one + 1), weight_one / most, weight_one * most);
}

std::string judge_disks(const RingReport& report) {
    std::uint64_t now = 0, then = 0;
    for (const PlannedNode& node : report.nodes) {
        now = std::max(now, percent(node.data_now, node.disk_bytes));
        then = std::max(then, percent(node.data_then, node.disk_bytes));
    }
    if (then + full_gain <= now) return {};
    return kit::text("the fullest disk is ", now, "% full and would still be ", then, "% full");
}

std::string judge_requests(const RingReport& report) {
    const std::uint32_t now = report.load_busiest_now, then = report.load_busiest_then;
    if (report.requests < requests_least)
        return kit::text("the cluster serves only ", report.requests, " requests per minute, and at least ",
                         requests_least, " are needed to measure the load");
    if (now < busy_least)
        return kit::text("the busiest node receives only ", ratio(now), " times its fair share of requests");
    if (then + busy_gain > now)
        return kit::text("the busiest node receives ", ratio(now),
                         " times its fair share of requests and would still receive ", ratio(then), " times its share");
    for (const PlannedNode& node : report.nodes)
        if (node.data_then > node.data_now && percent(node.data_then, node.disk_bytes) >= full_least)
            return kit::text("the disk of ", node.name, " would be ", percent(node.data_then, node.disk_bytes),
                             "% full");
    return {};
}

}  // namespace

balance::RingEdit balancing_edit(const Ring& ring, const ClaimLoads& loads, const std::vector<DiskUse>& disks) {
    balance::RingEdit out;
    const Disks all = sum_of(disks);
    // The partitioner would weigh requests and bytes equally, so pass only the one that this plan should balance.
    if (!all.scarce()) {
        for (const ClaimLoad& load : loads.loads) out.loads.push_back({load.requests, 0});
        return out;
    }
    const bool sized = std::ranges::any_of(loads.copies, [](std::uint64_t bytes) { return bytes != 0; });
    if (sized)
        for (const ClaimLoad& load : loads.loads) out.loads.push_back({0, load.bytes});
    for (const DiskUse& disk : disks) {
        const Member* member = ring.member(disk.node);
        if (member == nullptr) continue;
        const std::uint64_t weight = sized ? weight_by_size(disk, all) : member->capacity * factor_by_fill(disk, all);
        out.weights.emplace_back(disk.node,
                                 static_cast<std::uint32_t>(std::min<std::uint64_t>(weight, ~std::uint32_t{0})));
    }
    return out;
}

void judge_balance(RingReport& report, const KeyOwners& now, const KeyOwners& then, const ClaimLoads& loads,
                   const std::vector<DiskUse>& disks) {
    const auto shares_now = load_shares(now, now.ring, loads);
    const auto shares_then = load_shares(then, now.ring, loads);
    for (PlannedNode& node : report.nodes) {
        if (const auto share = shares_now.find(node.node); share != shares_now.end()) node.load_now = share->second;
        if (const auto share = shares_then.find(node.node); share != shares_then.end()) node.load_then = share->second;
        const auto disk = std::ranges::find(disks, node.node, &DiskUse::node);
        if (disk == disks.end() || node.held_now == 0) continue;
        node.data_now = disk->used;
        node.data_then = disk->used / node.held_now * node.held_then;
    }
    report.requests = loads.requests;
    report.load_busiest_now = busiest(now.ring, shares_now);
    report.load_busiest_then = busiest(then.ring, shares_then);
    report.by_disk = sum_of(disks).scarce();
    report.no_gain = report.by_disk ? judge_disks(report) : judge_requests(report);
}

}  // namespace ashlar::server
