#include "server/planning/plan_draft.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "balance/cut_ring.h"
#include "balance/unserved_table.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "server/planning/doubling.h"
#include "server/planning/machine_risk.h"
#include "server/planning/plan_figures.h"
#include "server/planning/plan_risks.h"
#include "server/planning/rack_risk.h"

namespace ashlar::server {
namespace {

/// Estimates how many bytes each node receives, and how full its disk becomes. The space needed is the larger of the
/// data's final size on disk and the room that the data first takes up in the commit log.
void estimate_bytes(RingReport& report, const CopyBytes& copies, const std::map<NodeId, NodeSnapshot>& nodes,
                    const TransferRate& rate) {
    constexpr std::uint64_t log_most = 128 << 20;
    std::uint64_t bytes = 0, shares = 0, one_copy = 0;
    for (const PlannedNode& node : report.nodes) {
        const std::uint64_t data_bytes = nodes.at(node.node).data_bytes;
        if (node.held_now == 0 || data_bytes == 0) continue;
        bytes += data_bytes;
        shares += node.held_now;
    }
    for (const auto& [table, size] : copies) one_copy += size;
    const std::uint64_t by_share = shares == 0 ? 0 : bytes * 1000 / shares;  // The stored size of one copy, in kB.
    std::uint64_t most = 0;
    for (PlannedNode& node : report.nodes) {
        const std::uint64_t stored = by_share * node.receives / 1000;
        node.receives_bytes = one_copy == 0 ? stored : part_of(one_copy, node.receives);
        report.moved_bytes += node.receives_bytes;
        most = std::max(most, node.receives_bytes);
        const DiskUse& disk = nodes.at(node.node).disk;
        if (disk.size == 0) continue;
        node.disk_bytes = disk.size;
        // Count the peak usage, because incoming data arrives before outgoing data is deleted.
        node.disk_used_then = disk.used + std::max(stored, std::min(node.receives_bytes, log_most));
    }
    report.least_bytes = report.moved_bytes * 1000 / std::max<std::uint32_t>(report.moved_milli, 1);
    estimate_duration(report, most, rate);
}

/// Fails if a plan that could be committed has a risk that is not allowed. For a mere preview, the risks become
/// warnings.
Result<void> judge_risks(RingReport& report, const balance::PlacedTables& now, const balance::PlacedTables& then,
                         const std::vector<std::string>& allow) {
    const bool is_offer = report.plan != 0;
    if (auto safe = check_risks(report, now, then, allow); !safe) {
        if (is_offer) return safe;
        report.warnings.push_back(safe.error().detail);
    }
    if (auto safe = check_rack_spread(now, then, allow); !safe) {
        if (is_offer) return safe;
        report.warnings.push_back(safe.error().detail);
    }
    if (auto safe = check_machine_spread(now, then, allow); !safe && is_offer) return safe;
    for (std::string& warning : machine_warnings(then, report)) report.warnings.push_back(std::move(warning));
    return {};
}

class Drafter {
public:
    Drafter(const PlanInputs& inputs, const Partitioner& partitioner, const ring::Replicators& replicators)
        : inputs_(inputs),
          state_(inputs.state),
          partitioner_(partitioner),
          replicators_(replicators),
          now_{state_.ring, state_.tables, replicators.of(state_.replicator), inputs.lists},
          loads_(claim_loads(widest_in(now_), inputs.measured)) {
        for (const Member& member : state_.ring.members) disks_.push_back(inputs.nodes.at(member.node).disk);
    }

    Result<PlanDraft> run() {
        measure();
        if (auto planned = plan(); !planned) return planned.error();
        std::vector<port::Table> tables = state_.tables;
        for (const auto& [id, replication] : out_.wanted.replication)
            std::ranges::find(tables, id, &port::Table::id)->replication = replication;
        const balance::PlacedTables then{out_.wanted.ring, tables, replicators_.of(out_.wanted.replicator)};
        describe(then);
        RingReport& report = out_.report;
        if (report.no_gain.empty() && !is_imagined(inputs_.asked)) report.plan = out_.wanted.plan;
        for (std::string& warning : new_datacentre_warnings(now_.ring, then.ring))
            report.warnings.push_back(std::move(warning));
        if (report.no_gain.empty()) warn_of_down_nodes(then);
        if (auto placed = judge_unplaced_tables(then); !placed) return placed.error();
        if (report.no_gain.empty())
            if (auto safe = judge_risks(report, now_, then, inputs_.asked.allow); !safe) return safe.error();
        return std::move(out_);
    }

private:
    KeyOwners widest_in(const balance::PlacedTables& placed) const {
        const Replication widest = balance::widest_replication(state_.tables);
        return {placed.ring, placed.replicator, widest, placed.lists(widest)};
    }

    void measure() {
        const bool balances = inputs_.asked.balance;
        out_.edit = balances ? balancing_edit(state_.ring, loads_, disks_) : inputs_.edit;
        // A balancing plan needs the exact sizes, so that it can move large partitions off a node.
        out_.spread =
            balances ? DataSpread(state_.ring, loads_.copies) : DataSpread::roughly(state_.ring, loads_.copies);
        if (!balances && balance::keeps_order(partitioner_)) {
            const balance::CutRing cut = balance::cut_by_data(state_.ring, inputs_.measured);
            out_.spread = DataSpread::exactly(cut.ring, cut.bytes);
            balance::deal_by_data(out_.edit, cut);
            out_.counted = std::accumulate(cut.bytes.begin(), cut.bytes.end(), std::uint64_t{0});
        }
        out_.copies = copy_bytes(now_, out_.spread, inputs_.measured);
    }

    Result<void> plan() {
        const std::uint32_t partitions = inputs_.asked.partitions;
        auto wanted = partitions != 0 ? plan_doubling(state_, partitions, partitioner_, replicators_)
                                      : balance::plan_ring(state_, out_.edit, partitioner_, replicators_);
        // Disk usage cannot be balanced with a partitioner that places virtual nodes at random. We recognise such a
        // partitioner because it either rejects the weights or more than doubles the number of virtual nodes.
        if (!out_.edit.weights.empty() && (!wanted || wanted->ring.claims.size() > 2 * state_.ring.claims.size()))
            return fail(Code::unsupported,
                        "a disk is nearly full, but this partitioner cannot move individual partitions: increase the "
                        "capacity of the other nodes instead (`ashlar cluster plan --capacity NODE=WEIGHT`)");
        if (!wanted) return wanted.error();
        out_.wanted = std::move(*wanted);
        return {};
    }

    /// Checks for tables that the plan leaves without replicas. If such a table still has a live replica now, the plan
    /// is refused, even with --allow. If all its replicas are being force-removed, the plan only gets a warning.
    Result<void> judge_unplaced_tables(const balance::PlacedTables& then) {
        for (const std::string& name : balance::unplaced_tables(then)) {
            const auto& datacentres =
                std::ranges::find(state_.tables, name, &port::Table::name)->replication.per_datacentre;
            const bool survives = std::ranges::any_of(state_.ring.members, [&](const Member& member) {
                const auto is_its_datacentre = [&](const auto& one) { return one.first == member.datacentre; };
                return member.capacity > 0 && std::ranges::count(out_.wanted.dead, member.node) == 0 &&
                       (datacentres.empty() || std::ranges::any_of(datacentres, is_its_datacentre));
            });
            const std::string problem = kit::text("table '", name, "' would have no replicas on the remaining nodes");
            if (survives && out_.report.plan != 0)
                return fail(Code::invalid_request, kit::text(problem, ": first ", balance::unplaced_table_advice(name),
                                                             ", and then plan again"));
            out_.report.warnings.push_back(kit::text(problem, ", and would reject all requests: afterwards, ",
                                                     balance::unplaced_table_advice(name)));
        }
        return {};
    }

    /// Warns if the rebalancing cannot finish without nodes that are down. A rebalancing that is still in progress is
    /// assumed to need every member.
    void warn_of_down_nodes(const balance::PlacedTables& then) {
        std::vector<NodeId> down;
        for (const auto& [node, snapshot] : inputs_.nodes)
            if (snapshot.is_down && std::ranges::count(out_.wanted.dead, node) == 0 &&
                std::ranges::count(state_.move.dead, node) == 0)
                down.push_back(node);
        if (down.empty()) return;
        const std::set<NodeId> needed = nodes_needed(now_, then);
        std::vector<std::string> names;
        for (const NodeId node : down)
            if (state_.move.any() || needed.contains(node)) names.push_back(inputs_.nodes.at(node).name);
        if (names.empty()) return;
        std::ranges::sort(names);
        out_.report.warnings.push_back(kit::text(
            "rebalancing will wait for ", kit::joined(names), names.size() == 1 ? ", which is" : ", which are",
            " down. Start each such node, or force-remove it with --dead if it will never return"));
    }

    void describe(const balance::PlacedTables& then) {
        RingReport& report = out_.report;
        report = figures(now_, then, inputs_.datacentre, out_.spread, out_.copies);
        report.epoch = state_.epoch();
        report.partitions_now = static_cast<std::uint32_t>(now_.ring.claims.size());
        report.partitions_then = static_cast<std::uint32_t>(then.ring.claims.size());
        if (auto few = few_partitions_warning(then.ring, partitioner_)) report.warnings.push_back(std::move(*few));
        for (PlannedNode& node : report.nodes) {
            node.name = inputs_.nodes.at(node.node).name;
            node.machine = inputs_.nodes.at(node.node).machine;
        }
        std::ranges::sort(report.nodes, {}, &PlannedNode::name);
        estimate_bytes(report, out_.copies, inputs_.nodes, inputs_.rate);
        if (!inputs_.asked.balance) return;
        judge_balance(report, widest_in(now_), widest_in(then), loads_, disks_);
        for (const NodeId node : loads_.unknown)
            report.warnings.push_back(inputs_.nodes.at(node).name +
                                      " did not report its load, so the plan assumes the average of the other nodes");
    }

    const PlanInputs& inputs_;
    const ledger::Agreed& state_;
    const Partitioner& partitioner_;
    const ring::Replicators& replicators_;
    const balance::PlacedTables now_;
    const ClaimLoads loads_;
    std::vector<DiskUse> disks_;
    PlanDraft out_;
};

}  // namespace

Result<PlanDraft> draft_plan(const PlanInputs& inputs, const Partitioner& partitioner,
                             const ring::Replicators& replicators) {
    return Drafter(inputs, partitioner, replicators).run();
}

}  // namespace ashlar::server
