// Measures the CPU time and memory that a ring of 1,000 nodes and 32,768 partitions costs one node: the preference
// lists and the plan of a join, which run on a worker thread, and the work that remains on the event loop.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <map>
#include <string>

#include "balance/move_steps.h"
#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "repair/scheduler/partition_groups.h"
#include "ring/rack_plan.h"
#include "server/inspect/refused_requests.h"
#include "server/planning/plan_draft.h"
#include "server/planning/ring_view.h"
#include "simple.h"
#include "tables/list_preparation.h"
#include "tables/ownership_change.h"

namespace ashlar::bench {
namespace {

constexpr std::uint32_t nodes = 1000, partitions = 32'768;

struct Layout {
    const char* name;
    const Replicator& replicator;
    std::uint32_t datacentres, racks, nodes_per_machine;

    Member member(std::uint32_t number) const {
        const std::uint32_t machine = number / nodes_per_machine;
        return {NodeId{kit::hash64(kit::text(number))}, kit::text("dc", machine % datacentres),
                kit::text("rack", machine / datacentres % racks), 1, nodes_per_machine == 1 ? 0 : machine + 1};
    }
};

/// Reports one node in every `nth` as down, or no node if `nth` is 0.
class SomeDown final : public tables::Health {
public:
    SomeDown(const Ring& ring, std::size_t nth) : ring_(ring) {
        for (std::size_t i = 0; nth != 0 && i < ring.members.size(); i += nth) down.insert(ring.members[i].node);
    }
    PeerState state(NodeId node) const override { return down.contains(node) ? PeerState::down : PeerState::alive; }
    View datacentre(NodeId node) const override {
        const Member* member = ring_.member(node);
        return member == nullptr ? View() : View(member->datacentre);
    }

    std::set<NodeId> down;

private:
    const Ring& ring_;
};

class Run {
public:
    explicit Run(const Layout& layout)
        : layout_(layout),
          replicators_(layout.replicator),
          seat_{layout.member(0).node, layout.member(0).datacentre},
          catalogue_(replicators_, {}, seat_) {}

    void measure() {
        std::vector<Member> members;
        for (std::uint32_t number = 0; number < nodes; ++number) members.push_back(layout_.member(number));
        std::ranges::sort(members, {}, &Member::node);
        port::Table& table = state_.tables.emplace_back();
        table.id = TableId{++state_.last_table};
        table.read = table.write = {Level::quorum, 0};
        state_.ring = ring::plan_over_racks(partitioner_, layout_.replicator, {}, {members, nullptr, {}, 3}).value();
        time("worker: all lists", [this] { catalogue_.replace(state_); });
        const std::size_t bytes = catalogue_.at(table.id).placement->lists(0)->bytes();
        show_console("loop: console, a third of the nodes down", 3);
        const std::size_t epochs = join();
        std::printf("%s: the lists take %.1f MiB, and a join takes %zu epochs\n", layout_.name,
                    static_cast<double>(bytes) / (1 << 20), epochs);
        for (const auto& [what, ms] : longest_) std::printf("  %-44s %8.1f ms\n", what.c_str(), ms);
    }

private:
    template <class Work>
    void time(const std::string& what, Work work) {
        const std::clock_t began = std::clock();
        work();
        longest_[what] = std::max(longest_[what], static_cast<double>(std::clock() - began) * 1000 / CLOCKS_PER_SEC);
    }

    /// Plans and applies the join of a node, and returns the number of epochs that it takes.
    std::size_t join() {
        server::PlanInputs inputs;
        inputs.asked.allow = {"one-rack", "fewer-racks"};
        inputs.edit.join = {layout_.member(nodes)};
        inputs.state = state_;
        inputs.lists = balance::served_lists(state_, replicators_);
        for (std::uint32_t number = 0; number <= nodes; ++number) inputs.nodes[layout_.member(number).node] = {};
        server::PlanDraft draft;
        time("worker: plan", [&] { draft = server::draft_plan(inputs, partitioner_, replicators_).value(); });
        ledger::Agreed next = state_;
        time("loop: commit", [&] {
            if (!is_up_to_date(next, draft.edit, draft.wanted) || !begin_move(next, draft.wanted)) std::abort();
        });
        for (std::size_t epochs = 1;; ++epochs) {
            learn(next);
            show_console("loop: console", 0);
            if (!state_.move.any()) return epochs;
            time("loop: next step", [&] { next = after_step(); });
        }
    }

    ledger::Agreed after_step() const {
        balance::MemberReports reports;
        for (const Member& member : state_.members()) reports[member.node] = {{}, true, state_.epoch(), state_.epoch()};
        ledger::Agreed next = state_;
        balance::advance_moves(next, replicators_, reports, false);
        return next;
    }

    void learn(ledger::Agreed next) {
        ledger::follow(state_, Epoch{state_.epoch().value + 1}, next);
        std::shared_ptr<const ring::Topology> topology;
        time("loop: topology of an epoch", [&] { topology = tables::topology_of(next, replicators_); });
        const auto lists = balance::served_lists(next, replicators_);
        time("loop: the rest of an epoch", [&] {
            tables::ownership_change(replicators_, seat_, state_, next);
            catalogue_.replace(next);
            catalogue_.owned();
            repair::partition_groups(catalogue_, {next.tables.front().id});
        });
        state_ = std::move(next);
    }

    void show_console(const std::string& what, std::size_t nth_down) {
        const SomeDown health(*catalogue_.ring(), nth_down);
        time(what, [&] {
            if (state_.move.any()) after_step();
            server::refused_now(catalogue_, health);
            server::ring_view(state_, replicators_, seat_.datacentre, health.down);
        });
    }

    const Layout& layout_;
    const equal_partitions::EqualPartitions partitioner_{partitions};
    const ring::Replicators replicators_;
    const ring::Seat seat_;
    tables::Catalogue catalogue_;
    ledger::Agreed state_;
    std::map<std::string, double> longest_;
};

}  // namespace
}  // namespace ashlar::bench

int main() {
    const ashlar::simple::Simple simple;
    const ashlar::datacentre_aware::DatacentreAware aware;
    for (const ashlar::bench::Layout& layout : {ashlar::bench::Layout{"simple", simple, 1, 1, 1},
                                                {"simple, 16 nodes per machine", simple, 1, 1, 16},
                                                {"datacentre_aware, 3 x 3 racks, 16 per machine", aware, 3, 3, 16}})
        ashlar::bench::Run(layout).measure();
}
