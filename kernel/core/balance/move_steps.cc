#include "balance/move_steps.h"

#include <algorithm>
#include <set>
#include <span>

#include "balance/unserved_table.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "tables/catalogue.h"

namespace ashlar::balance {
namespace {

/// Limits how many partitions write to both old and new replicas at once (the joint stage): 256, or an eighth of all
/// partitions if that is more. Smaller batches would need more epochs, each of which costs a round of consensus.
constexpr std::size_t joint_most = 256, joint_part = 8;

constexpr const char* refused_words = " is running with incompatible plugins or an incompatible protocol version";

class Stepper {
public:
    Stepper(ledger::Agreed& state, const ring::Replicators& replicators, const MemberReports& reports,
            bool give_up_joint)
        : state_(state), reports_(reports), give_up_joint_(give_up_joint), catalogue_(replicators, {}, {}) {
        catalogue_.replace(state);
        std::set<ring::Placement*> known;
        for (const port::Table& table : state.tables) {
            ring::Placement* placement = catalogue_.at(table.id).placement.get();
            if (known.insert(placement).second) placements_.push_back(placement);
        }
    }

    StepResult run() {
        port::RingMove& move = state_.move;
        const Ring& ring = *catalogue_.ring();
        // Returns the partition at which a moving range begins. Such ranges always begin at a partition boundary.
        const auto partition_at = [&](std::size_t span) {
            return span == move.spans.size() ? ring.claims.size() : ring.partition_of(move.spans[span].first);
        };
        for (std::size_t at = 0; at < move.spans.size(); ++at)
            if (move.spans[at].stage == port::MoveStage::joint) joint_ += partition_at(at + 1) - partition_at(at);
        std::vector<port::RingSpan> spans;
        for (std::size_t at = 0; at < move.spans.size(); ++at) {
            const port::RingSpan& before = move.spans[at];
            if (is_wanted(before)) {
                spans.push_back(before);
                continue;
            }
            for (std::size_t partition = partition_at(at), end = partition_at(at + 1); partition < end; ++partition) {
                port::RingSpan& span = spans.emplace_back(before);
                span.first = ring.claims[partition].first;
                if (span.stage != port::MoveStage::stable) ++result_.joint;
                step(span);
                if (span.layout == before.layout && span.stage == before.stage) continue;
                check_step(before, span);
                span.term = next_;
                result_.changed = true;
            }
        }
        const bool all_there = std::ranges::all_of(spans, [&](const port::RingSpan& span) { return is_wanted(span); });
        move.spans = std::move(spans);
        port::join_spans(move);
        if (all_there && can_end()) {
            check_end();
            move = {};
            result_.changed = true;
        }
        return result_;
    }

private:
    bool is_wanted(const port::RingSpan& span) const { return span.layout == state_.move.former.size(); }

    void step(port::RingSpan& span) {
        const bool moves = std::ranges::any_of(
            placements_, [&span](ring::Placement* placement) { return placement->moves(span.first); });
        if (moves || span.stage != port::MoveStage::stable) ++result_.moving;
        if (!moves && span.stage == port::MoveStage::stable) {
            span.layout = static_cast<std::uint32_t>(state_.move.former.size());
            return;
        }
        std::set<NodeId> holders;
        for (ring::Placement* placement : placements_)
            for (const NodeId node : placement->holders(span.first, true)) holders.insert(node);
        switch (span.stage) {
            case port::MoveStage::stable:
                if (!state_.move.paused && keeps_all_copies(span) &&
                    joint_ < std::max(joint_most, catalogue_.ring()->claims.size() / joint_part) &&
                    all_ready(holders, span.term)) {
                    span.stage = port::MoveStage::joint;
                    ++joint_;
                }
                return;
            case port::MoveStage::joint:
                if (all_proven(holders, span.term)) {
                    const bool goes_on = keeps_all_copies(span);
                    span.stage = goes_on ? port::MoveStage::switched : port::MoveStage::stable;
                    if (!goes_on) span.towards = port::RingSpan::wanted;
                    return;
                }
                // If the comparison is stuck, return the partition to its old replicas. That is not allowed if a later
                // plan has superseded this move, because the new replicas may already have served reads.
                if (span.towards != port::RingSpan::wanted) return;
                if (all_up(holders)) {
                    if (!give_up_joint_) return;
                    result_.has_timed_out = true;
                }
                span.stage = port::MoveStage::stable;
                return;
            case port::MoveStage::switched:
                if (!all_know(holders, span.term)) return;
                span.layout = static_cast<std::uint32_t>(state_.move.next_of(span));
                span.towards = port::RingSpan::wanted;
                span.stage = port::MoveStage::stable;
                return;
        }
    }

    /// Whether every table will have a replica that is not force-removed after this step. If not, the step would
    /// abandon the table's only copies. If all current replicas are force-removed too, there is nothing left to lose,
    /// and the step to the target ring is allowed.
    bool keeps_all_copies(const port::RingSpan& span) {
        const bool is_last_step = span.towards == port::RingSpan::wanted;
        const auto stranded = std::ranges::find_if(placements_, [&](ring::Placement* placement) {
            return !placement->has_living_owner(state_.move.next_of(span), span.first) &&
                   (!is_last_step || placement->has_living_owner(span.layout, span.first));
        });
        if (stranded == placements_.end()) return true;
        if (!is_last_step || !result_.waits_for.empty()) return false;
        const auto table = std::ranges::find(
            state_.tables, *stranded, [this](const port::Table& one) { return catalogue_.at(one.id).placement.get(); });
        result_.waits_for =
            kit::text("table '", table->name,
                      "' would have no replicas on the remaining nodes: ", unplaced_table_advice(table->name));
        return false;
    }

    /// Returns whether all nodes pass the test. Otherwise it records the first that fails as the reason for waiting,
    /// preferring a node that is down, because that may need an operator.
    template <class Test>
    bool all(const std::set<NodeId>& nodes, const char* why, const Test& test) {
        for (const NodeId node : nodes) {
            const auto report = reports_.find(node);
            if (report != reports_.end() && test(report->second)) continue;
            const bool is_up = report != reports_.end() && report->second.is_up;
            if (result_.waits_for.empty() || (!is_up && !waits_for_down_))
                result_.waits_for = kit::text(report == reports_.end() ? kit::hex16(node.value) : report->second.name,
                                              is_up                                                   ? why
                                              : report != reports_.end() && report->second.is_refused ? refused_words
                                                                                                      : " is down");
            waits_for_down_ = waits_for_down_ || !is_up;
            return false;
        }
        return true;
    }
    bool all_up(const std::set<NodeId>& nodes) {
        return all(nodes, " is down", [](const MemberReport& report) { return report.is_up; });
    }
    bool all_know(const std::set<NodeId>& nodes, Epoch term) {
        return all(nodes, " has not received the latest cluster metadata",
                   [term](const MemberReport& report) { return report.epoch >= term; });
    }
    bool all_ready(const std::set<NodeId>& nodes, Epoch term) {
        return all_up(nodes) && all_know(nodes, term) &&
               all(nodes, " is receiving its data",
                   [](const MemberReport& report) { return report.refilling_milli == 0; });
    }
    bool all_proven(const std::set<NodeId>& nodes, Epoch term) {
        return all(nodes, " is verifying that its partitions are in sync with their new owners",
                   [term](const MemberReport& report) { return report.joint_proven >= term; });
    }

    /// Whether the rebalancing can end. That removes the leaving members, so they must have delivered all their hints.
    bool can_end() {
        std::set<NodeId> leaving;
        Epoch last;
        for (const port::RingSpan& span : state_.move.spans) last = std::max(last, span.term);
        for (const Member& member : state_.members())
            if (state_.ring.member(member.node) == nullptr && !is_dead(member.node)) leaving.insert(member.node);
        // A leaving member can receive new hints until it knows the epoch in which the last partition moved.
        return (leaving.empty() || last < next_) && all_know(leaving, last) &&
               all(leaving, " still has hints to deliver",
                   [](const MemberReport& report) { return report.hints == 0; });
    }

    /// The replicas of a token in one of the rings.
    std::span<const NodeId> owners_in(const ring::Placement& placement, std::size_t layout, Token token) const {
        return placement.lists(layout)->owners(ring::partition_in(*catalogue_.topology().layouts()[layout], token));
    }

    bool is_dead(NodeId node) const { return std::ranges::binary_search(state_.move.dead, node); }

    /// Whether all old and new replicas of the token report an epoch of at least span.term in the field `progress`.
    /// Force-removed nodes are ignored.
    bool owners_have_reached(const port::RingSpan& span, Token token, Epoch MemberReport::*progress) const {
        for (const ring::Placement* placement : placements_)
            for (const std::size_t layout : {std::size_t{span.layout}, state_.move.next_of(span)})
                for (const NodeId owner : owners_in(*placement, layout, token)) {
                    const auto report = reports_.find(owner);
                    if (!is_dead(owner) && (report == reports_.end() || report->second.*progress < span.term))
                        return false;
                }
        return true;
    }

    /// Checks the invariants of a partition's step, from the preference lists alone and independently of step().
    void check_step(const port::RingSpan& before, const port::RingSpan& after) const {
        using Stage = port::MoveStage;
        constexpr const char* in_order = "a partition passes through the stages of a move in order";
        const Token token = after.first;
        if (before.stage == Stage::switched) {
            kit::invariant(after.stage == Stage::stable && after.layout == state_.move.next_of(before), in_order);
            kit::invariant(owners_have_reached(before, token, &MemberReport::epoch),
                           "former owners are released only after all owners know of the switch");
        } else if (after.layout != before.layout) {
            // Only a partition that keeps its replicas in every table may skip the stages.
            kit::invariant(before.stage == Stage::stable && after.stage == Stage::stable, in_order);
            for (const ring::Placement* placement : placements_)
                kit::invariant(std::ranges::is_permutation(owners_in(*placement, before.layout, token),
                                                           owners_in(*placement, after.layout, token)),
                               in_order);
        } else if (after.stage == Stage::switched) {
            kit::invariant(before.stage == Stage::joint, in_order);
            kit::invariant(owners_have_reached(before, token, &MemberReport::joint_proven),
                           "a partition is switched only after all of its owners were verified in sync");
        }
    }

    /// Checks that the leaving members have no hints left, because the end of a rebalancing removes those members.
    void check_end() const {
        for (const Member& member : state_.members()) {
            if (state_.ring.member(member.node) != nullptr || is_dead(member.node)) continue;
            const auto report = reports_.find(member.node);
            kit::invariant(report != reports_.end() && report->second.hints == 0,
                           "a member leaves only after it has delivered its hints");
        }
    }

    ledger::Agreed& state_;
    const MemberReports& reports_;
    bool give_up_joint_;
    tables::Catalogue catalogue_;
    std::vector<ring::Placement*> placements_;
    const Epoch next_{state_.epoch().value + 1};
    std::size_t joint_ = 0;
    StepResult result_;
    bool waits_for_down_ = false;
};

}  // namespace

StepResult advance_moves(ledger::Agreed& state, const ring::Replicators& replicators, const MemberReports& reports,
                         bool give_up_joint) {
    if (!state.move.any()) return {};
    return Stepper(state, replicators, reports, give_up_joint).run();
}

}  // namespace ashlar::balance
