#include "large/scenario.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "node/interfaces.h"
#include "server/inspect/refused_requests.h"
#include "server/inspect/shares.h"

namespace ashlar::sim::large {
namespace {

/// A condition that is not met in this time ends the run.
constexpr Duration patience = seconds(120);
constexpr Duration poll_interval = milliseconds(10);
/// The nodes start at even intervals within this time.
constexpr Duration start_spread = seconds(2);
/// How long the run waits after the ring has formed, so that gossip about the start reaches every node.
constexpr Duration warm_up_time = seconds(10);

port::CreateTable table_named(const std::string& name) {
    return {port::Table{kit::unsaid_table(), {}, name}};
}

}  // namespace

const std::array<Scenario::Phase, 7> Scenario::phases{{
    {"form", "The nodes start", &Scenario::form},
    {"idle", "The cluster is idle", &Scenario::idle},
    {"table", "A table is created", &Scenario::create_table},
    {"join", "A node joins", &Scenario::join},
    {"kill", "A node is killed", &Scenario::kill_one},
    {"proposer", "A node is killed while it proposes a table", &Scenario::kill_proposer},
    {"third", "A third of the nodes are killed", &Scenario::kill_third},
}};

bool Scenario::run() {
    for (const Phase& phase : phases) {
        if (options_.without.contains(std::string(phase.name))) continue;
        report_.begin_phase(phase.title);
        observer_.tally = {};
        const Result<void> done = (this->*phase.run)();
        report_.end_phase(observer_.tally);
        if (done) continue;
        report_.miss(done.error().detail);
        break;
    }
    return report_.finish();
}

Result<void> Scenario::form() {
    for (std::uint32_t n = 0; n < options_.nodes; ++n) {
        agenda_.run(Instant{start_spread.us * n / options_.nodes});
        if (auto started = add_node().start(); !started) return started;
    }
    auto formed = until_all(
        "has a ring", [this](Loop& node) { return node.kernel().node().ring().members.size() == options_.nodes; });
    if (!formed) return formed.error();
    report_.duration("until every node has the first ring", Duration{agenda_.now().us}, 60);
    agenda_.run(agenda_.now() + warm_up_time);
    return {};
}

Result<void> Scenario::idle() {
    agenda_.run(agenda_.now() + options_.idle);
    const Tally& tally = observer_.tally;
    const double node_seconds = static_cast<double>(options_.idle.us) / 1e6 * options_.nodes;
    report_.duration("for", options_.idle);
    report_.figure("sent by one node", static_cast<double>(tally.sent.bytes) / 1000 / node_seconds, "KB/s", 80);
    report_.figure("messages sent by one node", static_cast<double>(tally.sent.messages) / node_seconds, "a second");
    report_.figure("CPU time of one node",
                   static_cast<double>(tally.loop_cpu.us + tally.worker_cpu.us) / 1000 / node_seconds, "ms/s");
    return {};
}

Result<void> Scenario::create_table() {
    const Instant began = agenda_.now();
    if (auto created = ask(table_named("second")); !created) return created.error();
    if (auto known = until_table_exists("second"); !known) return known.error();
    report_.duration("until every node has the table", agenda_.now() - began, 3);
    measure_status();
    return {};
}

Result<void> Scenario::join() {
    Loop& newcomer = add_node();
    if (auto started = newcomer.start(); !started) return started;
    auto discovered = until_all("knows the new node", [&](Loop& node) {
        return node.kernel().node().peers().members.state(newcomer.id()) == PeerState::alive;
    });
    if (!discovered) return discovered.error();
    report_.duration("until every node knows the new one", *discovered);

    server::RingRequest request;
    request.action = server::RingRequest::Action::plan;
    request.join = {newcomer.name()};
    const Instant asked = agenda_.now();
    const Duration workers_before = observer_.tally.worker_cpu;
    auto planned = ask(server::ChangeRing{request});
    if (!planned) return planned.error();
    report_.duration("until the plan is answered", agenda_.now() - asked);
    report_.figure("CPU time of the plan, on a worker",
                   static_cast<double>((observer_.tally.worker_cpu - workers_before).us) / 1000, "ms");

    request = {};
    request.action = server::RingRequest::Action::commit;
    request.plan = planned->as<server::RingReport>()->plan;
    const Instant began = agenda_.now();
    const Epoch first_epoch = operator_node().kernel().metadata().epoch();
    if (auto committed = ask(server::ChangeRing{request}); !committed) return committed.error();
    measure_status();
    auto joined = until_all("has finished rebalancing", [&](Loop& node) {
        const ledger::Agreed& metadata = node.kernel().metadata();
        return metadata.ring.member(newcomer.id()) != nullptr && !metadata.move.any();
    });
    if (!joined) return joined.error();
    report_.duration("from the commit to the end of rebalancing", agenda_.now() - began, 30);
    report_.figure("epochs", static_cast<double>(operator_node().kernel().metadata().epoch().value - first_epoch.value),
                   "");
    return {};
}

Result<void> Scenario::kill_one() {
    const std::vector<Loop*> victims = choose_victims(1);
    victims.front()->kill();
    auto known = until_marked_down(victims);
    if (!known) return known.error();
    report_.duration("until every node has marked it down", *known, 15);
    return {};
}

/// Kills a node after a majority has accepted its proposal of a table, but before it can announce the decision.
Result<void> Scenario::kill_proposer() {
    Loop& proposer = *choose_victims(1).front();
    const std::size_t majority = proposer.kernel().metadata().members().size() / 2 + 1;
    std::size_t votes = 1;
    proposer.on_message = [&](const wire::Message& message) {
        const auto* vote = std::get_if<wire::Accepted>(&message);
        if (vote != nullptr && vote->granted) ++votes;
    };
    proposer.administer(table_named("third"));
    agenda_.run(agenda_.now() + patience, [&] { return votes >= majority; });
    proposer.kill();
    proposer.on_message = nullptr;
    if (votes < majority) return fail(Code::timed_out, "no majority accepted the table");
    auto known = until_table_exists("third");
    if (!known) return known.error();
    report_.duration("until every node has the table", *known, 10);
    return {};
}

Result<void> Scenario::kill_third() {
    const std::vector<Loop*> victims = choose_victims(options_.nodes / 3);
    for (Loop* victim : victims) victim->kill();
    auto known = until_marked_down(victims);
    if (!known) return known.error();
    report_.duration("until every node has marked them down", *known, 20);
    measure_status();
    return {};
}

Loop& Scenario::add_node() {
    return *nodes_.emplace_back(std::make_unique<Loop>(agenda_, network_, options_, observer_));
}

/// Chooses `count` running nodes at random, except for the node that receives the admin calls.
std::vector<Loop*> Scenario::choose_victims(std::size_t count) {
    std::vector<Loop*> out;
    for (const auto& node : nodes_)
        if (node->is_running() && node.get() != &operator_node()) out.push_back(node.get());
    for (std::size_t i = 0; i < count; ++i) std::swap(out[i], out[i + random_.below(out.size() - i)]);
    out.resize(count);
    return out;
}

Result<Duration> Scenario::until_all(View what, const std::function<bool(Loop&)>& condition) {
    const Instant began = agenda_.now();
    for (const auto& node : nodes_) {
        while (node->is_running() && !condition(*node)) {
            if (agenda_.now() - began >= patience)
                return fail(Code::timed_out, kit::text("waited ", patience.us / 1'000'000, " s in vain until ",
                                                       node->name(), " ", what));
            agenda_.run(agenda_.now() + poll_interval);
        }
    }
    return agenda_.now() - began;
}

Result<Duration> Scenario::until_table_exists(const std::string& name) {
    return until_all("has the table", [&](Loop& node) {
        const std::vector<port::Table>& tables = node.kernel().node().tables();
        return std::ranges::find(tables, name, &port::Table::name) != tables.end();
    });
}

Result<Duration> Scenario::until_marked_down(const std::vector<Loop*>& victims) {
    auto known = until_all("has marked the killed nodes down", [&](Loop& node) {
        const member::Members& members = node.kernel().node().peers().members;
        return std::ranges::all_of(victims, [&](Loop* one) { return members.state(one->id()) == PeerState::down; });
    });
    if (known && (observer_.tally.true_suspicions == 0 || observer_.tally.true_downs == 0))
        return fail(Code::conflict, "no alarm was counted, so Loop::count_alarms would miss false ones too");
    return known;
}

Result<port::AdminAnswer> Scenario::ask(port::AdminCall call) {
    Loop& node = operator_node();
    node.administer(std::move(call));
    agenda_.run(agenda_.now() + patience, [&] { return node.outcome().has_value(); });
    if (!node.outcome()) return fail(Code::timed_out, "an admin call was not answered");
    return *node.outcome();
}

/// Measures the CPU time of a status and of the console's ring view, which both block a real node's event loop.
void Scenario::measure_status() {
    Kernel& kernel = operator_node().kernel();
    const Duration began = cpu_time();
    (void)kernel.node().facts();
    tables::Catalogue& catalogue = kernel.node().metadata().catalogue;
    (void)server::refused_now(catalogue, kernel.node().peers().health);
    (void)server::shares_of(catalogue, "default");
    const Duration status = cpu_time();
    (void)kernel.modules().ring_view.get();
    report_.figure("CPU time of a status", static_cast<double>((status - began).us) / 1000, "ms");
    report_.figure("CPU time of the console's ring", static_cast<double>((cpu_time() - status).us) / 1000, "ms");
}

}  // namespace ashlar::sim::large
