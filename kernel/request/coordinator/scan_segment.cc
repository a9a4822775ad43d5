// ScanCoordinator: reads one segment of a page from as many of its owners as the consistency level needs.
#include <algorithm>

#include "request/coordinator/request_errors.h"
#include "request/coordinator/scan_coordinator.h"
#include "request/scan/range_read.h"

namespace ashlar::request {

/// The part of the segment that the same nodes still own.
void ScanCoordinator::read_segment(const port::Turn& turn, base::SlotId id) {
    Operation& op = *ops_.find(id);
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, id, table_dropped());
    SegmentState& state = segment_of(op);
    ScanPlan::Segment& segment = plan_of(*ops_.find(state.page)).at(state.place);
    segment.request = id;
    const Page& from = segment.from;
    TokenRange tokens = table->placement->run(from.token);
    tokens = from.reverse ? TokenRange{std::max(tokens.first, segment.tokens.first), from.token}
                          : TokenRange{from.token, std::min(tokens.last, segment.tokens.last)};
    state.range = ScanRange{tokens, op.table, from.reverse, !from.key.empty(), from.token, op.table, from.key};
    state.parts.clear();
    op.asks.clear();
    op.reading.counts_returned = false;
    op.reading.count_returned_at = port::never;
    const Walk& walk = table->placement->walk(from.token);
    auto needs = table->placement->needs(op.read_level, from.token);
    if (!needs) return lifecycle_.refuse(turn, id, needs.error());
    op.read_needs = std::move(*needs);
    op.term = context_.catalogue.term(tokens);
    op.quorum.init(op.read_needs, walk.owners, table->placement->ring().epoch, !op.strict);
    op.candidates = ops_.readers(op, *table, walk);
    advance_segment(turn, id, {});
}

/// Asks owners until there are enough, then joins what they hold. If there cannot be enough, refuses with what the
/// `last` one said.
void ScanCoordinator::advance_segment(const port::Turn& turn, base::SlotId id, const Error& last) {
    Operation& op = *ops_.find(id);
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, id, table_dropped());
    while (!op.quorum.enough()) {
        auto target = Operations::next_candidate(op, *table);
        if (!target) break;
        (void)ask_replica(turn, id, *target);
    }
    // A refusal of the page says how many replicas answered. While it has nothing to show, it reads this segment only.
    ops_.find(segment_of(op).page)->quorum = op.quorum;
    if (op.quorum.enough()) return join_parts(turn, id);
    if (ops_.await_others(turn, op) || !op.quorum.impossible(ops_.candidate_datacentres(op))) return;
    if (ops_.count_returned(op)) return advance_segment(turn, id, last);
    lifecycle_.refuse(turn, id, last.detail.empty() ? too_few(op, "hold all of the page's range") : last);
}

void ScanCoordinator::go_on_with_returned(const port::Turn& turn, base::SlotId id) {
    Operation& op = *ops_.find(id);
    if (!segment_of(op).joining && context_.catalogue.find(op.table) != nullptr && ops_.count_returned(op))
        advance_segment(turn, id, {});
}

bool ScanCoordinator::is_outdated(const Operation& op) {
    const SegmentState& state = segment_of(op);
    return !state.joining && op.term != context_.catalogue.term(state.range.tokens);
}

void ScanCoordinator::speculate(const port::Turn& turn, base::SlotId id, const tables::Target& target) {
    if (!ask_replica(turn, id, target)) advance_segment(turn, id, {});
}

/// False: the replica cannot be reached, which is counted.
bool ScanCoordinator::ask_replica(const port::Turn& turn, base::SlotId id, const tables::Target& target) {
    Operation& op = *ops_.find(id);
    op.asks.push_back(ReplicaRequest{target, turn.now.steady});
    op.quorum.ask(context_.catalogue.find(op.table)->placement->datacentre_of(target.node), false);
    if (target.node == context_.catalogue.self()) {
        read_here(turn, id);
        return true;
    }
    const SegmentState& state = segment_of(op);
    const wire::ScanRequest ask{ops_.ref_of(id),
                                op.term,
                                op.table,
                                state.range.tokens,
                                state.range.reverse,
                                state.range.resume,
                                state.range.after_token,
                                state.range.after_key,
                                state.entries_to_read,
                                static_cast<std::uint32_t>(state.bounds.bytes),
                                op.deadline - turn.now.steady};
    if (ops_.send(turn, target.node, ask)) return true;
    ops_.count_read(op, op.asks.back(), ReplicaRequest::State::no);
    return false;
}

void ScanCoordinator::read_here(const port::Turn& turn, base::SlotId id) {
    const Operation& op = *ops_.find(id);
    const SegmentState& state = segment_of(op);
    const bool complete = context_.catalogue.answers_for(*context_.catalogue.find(op.table), state.range.tokens);
    auto work = std::make_unique<RangeRead>(engine_.snapshot(), state.range, state.entries_to_read, state.bounds.bytes);
    RangeRead* range = work.get();
    works_.start(turn, port::WorkQueue::read, op.deadline, std::move(work),
                 [this, id, range, complete, returned = context_.catalogue.stands_aside()](
                     const port::Turn& later, const Result<void>& outcome) {
                     if (ops_.find(id) == nullptr) return;
                     // A bad block on this node does not stop the other replicas.
                     LocalReadResult answer{outcome.has_value(), {}, {}, complete, 0, returned};
                     if (!outcome) answer.error = outcome.error();
                     take_part(later, id, context_.catalogue.self(), std::move(range->part), answer);
                     ops_.park(id);
                 });
}

/// Counts what a replica holds of the segment. Only an owner that holds all of it helps.
void ScanCoordinator::take_part(const port::Turn& turn, base::SlotId id, NodeId from, RangePart part,
                                const LocalReadResult& answer) {
    Operation& op = *ops_.find(id);
    ReplicaRequest* ask = op.awaited(from);
    if (ask == nullptr || context_.catalogue.find(op.table) == nullptr) return;
    SegmentState& state = segment_of(op);
    using State = ReplicaRequest::State;
    const bool complete = answer.ok && answer.complete;
    if (complete) state.parts.push_back(std::move(part));
    ask->returned = complete && ask->target.owner() && answer.returned && !op.reading.counts_returned;
    const bool counts = ask->target.owner() && !ask->returned;
    ops_.count_read(op, *ask, !complete ? State::no : counts ? State::yes : State::lacks);
    if (!state.joining) advance_segment(turn, id, answer.error);
}

void ScanCoordinator::join_parts(const port::Turn& turn, base::SlotId id) {
    Operation& op = *ops_.find(id);
    SegmentState& state = segment_of(op);
    state.joining = true;
    op.candidates.clear();
    op.epoch_wait.until = port::never;
    const ConflictResolver& resolver = *context_.catalogue.find(op.table)->resolver.resolver;
    auto merged = std::make_unique<MergedCursor>(std::move(state.parts), op.table, state.range.reverse, resolver);
    auto work = std::make_unique<ScanWork>(std::move(merged), state.range, resolver, turn.now.wall, state.bounds,
                                           plan_of(*ops_.find(state.page)).filter);
    ScannedRange& result = work->result;
    works_.start(turn, port::WorkQueue::read, op.deadline, std::move(work),
                 [this, id, &result](const port::Turn& later, const Result<void>& outcome) {
                     const Operation* waiting = ops_.find(id);
                     if (waiting == nullptr) return;
                     if (!outcome) return lifecycle_.refuse(later, id, outcome.error());
                     result.achieved = waiting->quorum.achieved();
                     end_segment(later, id, std::move(result));
                 });
}

void ScanCoordinator::hear(const port::Turn& turn, NodeId from, const wire::ScanResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage != Stage::reading_segment || segment_of(*op).joining) return;
    ops_.note_response_time(turn, *op, from);
    if (tables::EpochFence::held(answer.fault) && ops_.wait_for_epoch(turn, id)) return;
    RangePart part;
    part.more = answer.more;
    for (const wire::ScanLine& line : answer.lines)
        part.lines.push_back(RangeLine{line.token, Bytes(line.key), Bytes(line.entry)});
    LocalReadResult outcome{answer.fault.none(), {}, {}, answer.complete, 0, answer.returned};
    if (!outcome.ok) outcome.error = ops_.told_by(from, answer.fault.error());
    take_part(turn, id, from, std::move(part), outcome);
    ops_.park(id);
}

void ScanCoordinator::lost(const port::Turn& turn, base::SlotId id, NodeId replica, const Error& error) {
    take_part(turn, id, replica, {}, LocalReadResult{false, error, {}, true, 0});
    ops_.park(id);
}

}  // namespace ashlar::request
