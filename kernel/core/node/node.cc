#include "node/node.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "node/components.h"

namespace ashlar::node {
namespace {

/// A wake-up that is this late means that the node was paused, and not merely busy.
constexpr Duration away_after = seconds(1);
/// After the process was paused, requests are rejected for this long, which drains those queued in the sockets.
constexpr Duration away_grace = milliseconds(250);

}  // namespace

/// Stops accepting requests. Those in flight may finish.
void Node::Components::close(const port::Turn& turn) {
    if (stopping != Stop::no) return;
    stopping = Stop::draining;
    coordinator.close();
    replica_server.close();
    range_reader.close();
    for (const auto& module : modules) module->close(turn);
    consensus.close(turn, false);
    rights_survey.close(turn);
    hints.stop();
    maintenance.stop();
    anti_entropy.stop(turn);
    range_hashes.stop();
    members.announce_stop(turn);
}

void Node::Components::stop(const port::Turn& turn) {
    if (stopping == Stop::done || !coordinator.idle() || works.under_way() != 0) return;
    // If the disk fails, nothing more can be made durable. The next start will not count as a clean one.
    if (commits.failed() || changes.stuck()) {
        stopping = Stop::done;
        consensus.close(turn, true);
        return turn.effects.stopped();
    }
    if (stopping == Stop::draining && changes.idle()) {
        stopping = Stop::storing;
        commits.after_all([this](const port::Turn& synced) {
            seal_modules(synced, 0, [this](const port::Turn& sealed) {
                tree_saver.finish(sealed, [this](const port::Turn& saved) {
                    watermarks.finish(saved,
                                      [this](const port::Turn& later, bool is_marked) { note_stop(later, is_marked); });
                });
            });
        });
        commits.pump(turn);
    }
}

void Node::Components::note_stop(const port::Turn& turn, bool is_clean) {
    changes.ask(
        turn,
        [this, is_clean](ledger::State& state) {
            state.counter_used = dots.last();
            state.clean = is_clean;
            return Result<void>{};
        },
        [this](const port::Turn& last, const Result<void>& outcome) {
            if (!outcome)
                parts.log->write(LogLevel::error, "cannot record the clean shutdown: " + outcome.error().detail);
            stopping = Stop::done;
            last.effects.stopped();
        });
}

Node::Node(Parts parts) : components_(std::make_unique<Components>(std::move(parts))) {}
Node::~Node() = default;

/// Returns the wall-clock time for this step, but no earlier than AntiEntropy::stamps_from(), because a tombstone with
/// an earlier timestamp could be purged too soon. If the clock is behind by more than limits.clock_skew, it was
/// probably corrected, and is used as it is. Catalogue::tombstones_from() then protects new tombstones.
WallTime Node::Components::read_clock(const Now& now) {
    clock_watch.observe(now);
    if (catalogue.ring()->members.size() > 1) stamps.fall_back(now.wall);
    const WallTime least = anti_entropy.stamps_from();
    if (least <= now.wall + parts.limits.clock_skew) return std::max(now.wall, least);
    anti_entropy.clock_fell_back(now.wall);
    return now.wall;
}

void Node::step(const Now& now, const port::Event& event, port::Effects& effects) {
    Components& components = *components_;
    if (const auto* stall = std::get_if<port::Stall>(&event)) {
        components.stall = *stall;
        return components.coordinator.slow_requests().stalled(*stall);
    }
    const Now told{now.steady, components.read_clock(now)};
    components.wall = told.wall;
    port::Turn turn{told, effects, components.stall};
    const bool was_quarantined = components.quarantine.is_active();
    if (const auto& later = components.members.later_incarnations(); !later.empty()) {
        const std::uint32_t life =
            components.older_copy.superseding_incarnation(later, components.members.live_peers());
        if (life != 0) components.quarantine.enter_as_outdated_copy(life);
    }
    if (components.older_copy.is_proven() && !components.quarantine.is_active())
        components.quarantine.enter(components.older_copy.refusal());
    if (components.quarantine.is_active()) {
        // Mark the disk as outdated, so that the next start fails even if no member can detect the problem by then.
        if (!was_quarantined) components.watermarks.mark_outdated(turn);
        return components.quarantine.step(turn, event);
    }
    if (!components.begun) {
        components.begun = true;
        restore_hash_trees(components.parts, told.wall, components.catalogue, components.missing, components.forest);
        components.coordinator.begin(turn);
        // If the clock was set back over the restart, new writes must not lose to those from before it.
        components.stamps.observe_stamp(components.parts.past.wall, components.parts.past.wall);
        if (components.parts.data_written.us != 0 && components.catalogue.ring()->members.size() > 1)
            components.members.clocks().start_from(components.parts.data_written, now.steady);
        components.table_changes.resume(turn);
        components.awaited_hints.returned(turn);
        if (components.missing.needs_owned()) components.missing.keep_to(turn, components.catalogue.owned());
    }
    // A wake-up this late means that the process was paused, so the clients of queued requests may have given up.
    if (components.armed != port::never && components.armed + away_after < now.steady) {
        components.away_until = now.steady + away_grace;
        components.coordinator.was_away(components.away_until);
        components.awaited_hints.returned(turn);
    }
    components.handle(turn, event);
    components.coordinator.pump(turn);
    bool pause = std::holds_alternative<port::TurnEnded>(event) || std::holds_alternative<port::Woken>(event);
    if (pause) components.pump(turn);
    if (components.stopping != Components::Stop::no) components.stop(turn);
    // The host always sends TurnEnded before it sleeps, so the next wake-up need not be computed after every event.
    if (pause) components.set_alarm(turn);
}

void Node::set_rebalance_rate(std::uint64_t bytes_per_second) {
    components_->parts.limits.rebalance_bytes_per_second = bytes_per_second;
}

const Ring& Node::ring() const {
    return *components_->catalogue.ring();
}
const std::vector<port::Table>& Node::tables() const {
    return components_->catalogue.tables();
}

access::Guard& Node::guard() {
    return components_->guard;
}

const member::Resolvers& Node::resolvers_used() const {
    return components_->members.used();
}

std::string_view Node::clients_at(NodeId node) const {
    const wire::RosterEntry* entry = components_->members.entry(node);
    return entry == nullptr ? std::string_view() : entry->clients_at;
}

std::optional<TableSizes> Node::table_sizes() const {
    return components_->parts.engine->table_sizes();
}

const tables::TableUsage& Node::table_usage() const {
    return components_->catalogue.usage();
}

Facts Node::facts() const {
    EngineStats engine = components_->parts.engine->stats();
    // Refreshes the disk state, so that the status shows at once if the engine has stopped accepting writes.
    components_->note_disk(engine);
    const Components& components = *components_;
    // List all problems: one that repairs itself must not hide one that needs the operator.
    std::string problem = components.consensus.problem();
    for (const std::string& more :
         {components.quarantine.problem(), components.older_copy.problem(), components.members.duplicate_problem(),
          components.members.clock_problem(), components.stamps.problem(), components.problem_of_modules(),
          ring().members.size() > 1 ? std::string() : components.clock_watch.problem(), components.changes.problem(),
          components.block_repair.problem(), components.hints.problem(), components.anti_entropy.problem()})
        if (!more.empty()) problem += (problem.empty() ? "" : "; ") + more;
    std::vector<ledger::Address> unheard;
    const std::vector<ledger::Address>& remembered = components.parts.ledger->state().addresses;
    for (const Member& member : ring().members) {
        if (components.members.entry(member.node) != nullptr) continue;
        auto known = std::ranges::find(remembered, member.node, &ledger::Address::node);
        unheard.push_back(known == remembered.end() ? ledger::Address{member.node, {}} : *known);
    }
    if (components.quarantine.is_active()) {
        engine.writable = false;
        engine.why_not = "this node is not serving requests";
    }
    return Facts{components.guard.obeys(),
                 components.coordinator.waiting(),
                 std::move(engine),
                 components.members.standings(),
                 components.hints.accounts(),
                 problem,
                 components.anti_entropy.convergence(),
                 components.members.newest_refusal(),
                 std::move(unheard),
                 components.block_repair.needs_new_disk(),
                 !components.quarantine.is_active() && !components.is_lost(),
                 components.members.refused(),
                 components.members.used(),
                 components.changes.state().has_handed_over,
                 components.can_deliver_hints(),
                 components.memory->reserved_bytes()};
}

}  // namespace ashlar::node
