// The part of Cluster in which a machine dies permanently during ring changes. Simulated operators keep planning
// changes, and eventually force-remove the dead node.
//
// The machine that dies is `unlucky_`, the only one whose disk ever loses data, so a write that two replicas held
// always survives. Enough machines remain for all replicas of every key.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// A plan that is refused this many times, at one attempt a second, counts as refused permanently.
constexpr std::uint32_t refusals_most = 20;

bool has(const ledger::Agreed& agreed, NodeId node) {
    return agreed.member(node) != nullptr && !std::ranges::binary_search(agreed.move.dead, node);
}

}  // namespace

/// Returns the cluster metadata of the running machine with the newest epoch, or nullptr if all are down.
const ledger::Agreed* Cluster::newest() const {
    const ledger::Agreed* out = nullptr;
    for (const auto& post : posts_)
        if (post->machine->up() && (out == nullptr || post->machine->agreed().epoch() > out->epoch()))
            out = &post->machine->agreed();
    return out;
}

bool Cluster::may_die() const {
    const Machine& machine = *posts_[unlucky_]->machine;
    const ledger::Agreed* agreed = newest();
    if (!persistent_ || away_ || !machine.up() || machine.stopping() || agreed == nullptr) return false;
    const auto is_so_far = [&](const port::RingSpan& span) { return span.stage == storm_.death_stage; };
    if (storm_.death_stage != port::MoveStage::stable && std::ranges::none_of(agreed->move.spans, is_so_far))
        return false;
    if (!has(*agreed, machine.node_id())) return false;
    if (unlucky_ >= storm_.nodes) return true;
    // An original member may die only after another node has joined, so that enough nodes remain for all replicas.
    const auto suffices = [&](const Ring& ring) { return ring.members.size() > storm_.nodes; };
    return storm_.by_site.empty() && !ring_busy_ && suffices(agreed->ring) &&
           std::ranges::all_of(agreed->move.former,
                               [&](const port::FormerRing& former) { return suffices(former.ring); });
}

void Cluster::lose_one() {
    if (healed_) return;
    if (!may_die()) return agenda_.in(milliseconds(50), [this] { lose_one(); });
    buried_ = unlucky_;
    trace_.note(agenda_.now(), "n", unlucky_, " is lost for good");
    posts_[unlucky_]->machine->crash(static_cast<Loss>(operator_.below(3)));
    model_->disk_lost();
    if (!storm_.blackout) return;
    agenda_.in(milliseconds(static_cast<std::int64_t>(1 + operator_.below(8'000))), [this] {
        if (healed_) return;
        trace_.note(agenda_.now(), "all lose their power");
        for (auto& post : posts_) post->machine->crash(static_cast<Loss>(operator_.below(3)));
    });
}

bool Cluster::is_founder_lost() const {
    return buried_ && *buried_ < storm_.nodes;
}

/// Whether, in the metadata of `asked`, the dead machine is still a member that has not been force-removed.
bool Cluster::is_to_be_given_up(const Machine& asked) const {
    return buried_ && asked.up() && has(asked.agreed(), posts_[*buried_]->machine->node_id());
}

server::RingRequest Cluster::giving_up() const {
    server::RingRequest out;
    out.action = server::RingRequest::Action::plan;
    out.dead = {kit::text("n", *buried_)};
    return out;
}

/// Takes the next step towards force-removing the dead machine, once the faults have ended. It first plans an unrelated
/// capacity change, to check that a dead member does not block other plans, even after every node has restarted.
bool Cluster::bury() {
    const auto place = static_cast<std::uint32_t>(buried_ == 0 ? 1 : 0);
    const Machine& asked = *posts_[place]->machine;
    if (!buried_ || ring_busy_ || !asked.up() || asked.stopping() || !is_to_be_given_up(asked)) return false;
    server::RingRequest request = giving_up();
    // If no node knows the machine's name, the operator uses its ID, as `ashlar ring` shows it.
    if (is_buried_nameless_) request.dead = {kit::hex16(posts_[*buried_]->machine->node_id().value)};
    if (!asked.moves() && refusals_ < refusals_most && !began_another_) {
        request.dead.clear();
        request.capacity = {{kit::text("n", place), static_cast<std::uint32_t>(2 + operator_.below(3))}};
    }
    send_ring_request(place, request, [this, place, request](const OwnedAnswer& answer) {
        if (!request.dead.empty() && answer.failure.error.detail.starts_with("the cluster has no node named"))
            is_buried_nameless_ = true;
        ring_planned(place, request, answer);
    });
    return true;
}

/// Records whether the capacity change that bury() planned was accepted.
void Cluster::note_begun(const OwnedAnswer& answer) {
    began_another_ = began_another_ || answer.kind == OwnedAnswer::Kind::reply;
    ++refusals_;
}

/// Checks that a plan does not force-remove the only replica of any key, unless the operator has allowed data loss.
void Cluster::check_given_up(const Machine& asked) {
    const ledger::Agreed& agreed = asked.agreed();
    if (allows_loss_ || agreed.move.any()) return;
    for (const port::Table& table : agreed.tables)
        if (asked.owns_alone(posts_[*buried_]->machine->node_id(), table))
            complain(kit::text("a plan gives up the only copies of table ", table.name, " without a word"));
}

/// Simulates a second operator, who changes the replica count of a table that no client uses.
void Cluster::alter() {
    const auto place = static_cast<std::uint32_t>(operator_.below(storm_.nodes));
    Machine& machine = *posts_[place]->machine;
    if (ring_busy_ || !machine.up() || machine.stopping() || machine.paused_until() > agenda_.now()) return;
    compare_altered();
    const auto replicas = static_cast<std::uint32_t>(1 + operator_.below(storm_.nodes));
    port::CreateTable make{{{}, {}, altered_table}};
    make.table.replication.replicas = replicas;
    port::AdminRequest order{make};
    if (is_altered_made_) order.call = port::AlterTable{altered_table, {{"replicas", kit::text(replicas)}}};
    ring_busy_ = true;
    alters_overlap_ = ++alters_in_flight_ > 1;
    const std::optional<std::uint32_t> before = std::exchange(replicas_, std::nullopt);
    machine.administer(std::move(order), [this, replicas, before](const OwnedAnswer& answer) {
        ring_busy_ = false;
        const bool done = answer.kind == OwnedAnswer::Kind::reply;
        trace_.note(agenda_.now(), "table altered, ", replicas, " replicas: ", done ? "done" : "not done ",
                    answer.failure.error.detail);
        const Code code = answer.failure.error.code;
        is_altered_made_ = is_altered_made_ || done || code == Code::conflict;
        --alters_in_flight_;
        if (alters_overlap_) return;  // Concurrent changes can take effect in any order.
        if (done) replicas_ = replicas;
        if (answer.kind == OwnedAnswer::Kind::failure && (code == Code::unavailable || code == Code::not_found))
            replicas_ = before;
    });
}

/// Called when the operator cancels a ring change. Unless that change adds or removes members, the cancellation may
/// revert the replica count that alter() set, so the run stops checking that count.
void Cluster::note_cancel() {
    const ledger::Agreed* agreed = newest();
    const bool is_plan =
        agreed != nullptr && agreed->move.any() && agreed->move.former.front().ring.members != agreed->ring.members;
    if (!is_plan) replicas_.reset();
}

void Cluster::compare_altered() {
    if (!replicas_) return;
    for (const port::Table& table : agreed_.rbegin()->second.tables)
        if (table.name == altered_table && table.replication.replicas != *replicas_)
            complain(kit::text("table ", table.name, " has ", table.replication.replicas, " replicas, and was given ",
                               *replicas_));
}

}  // namespace ashlar::sim
