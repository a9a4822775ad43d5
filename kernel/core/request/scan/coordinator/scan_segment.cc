// The part of ScanCoordinator that reads one segment of a page from as many replicas as the consistency level needs.
#include <algorithm>
#include <utility>

#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/scan/coordinator/scan_coordinator.h"
#include "request/scan/range_read.h"

namespace ashlar::request {
namespace {

/// Whether a replica that was asked for entries, and not just for their hash, has yet to respond.
bool awaits_entries(const Operation& op) {
    return std::ranges::any_of(op.asks, [](const ReplicaRequest& ask) { return ask.is_waiting() && !ask.digest; });
}

}  // namespace

/// If the ring has changed, this reads only the part of the segment that still has one set of replicas.
void ScanCoordinator::read_segment(const port::Turn& turn, Operation& op) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    SegmentState& state = segment_of(op);
    ScanPlan::Segment& segment = plan_of(state).at(state.place);
    segment.request = op.id;
    const Page& from = segment.from;
    TokenRange tokens = table->placement->run(from.token);
    tokens = from.reverse ? TokenRange{std::max(tokens.first, segment.tokens.first), from.token}
                          : TokenRange{from.token, std::min(tokens.last, segment.tokens.last)};
    state.range = ScanRange{tokens, op.table, from.reverse, !from.key.empty(), from.token, op.table, from.key};
    reader_.abandon(state.own_read);
    state.parts.clear();
    state.digests.clear();
    op.asks.clear();
    auto needs = table->placement->needs(op.read_level, from.token);
    if (!needs) return lifecycle_.refuse(turn, op.id, needs.error());
    choose_readers(context_, op, *needs, *table, tokens, from.token);
    advance_segment(turn, op, {});
}

/// Asks replicas until the quorum is complete, and then merges their entries. `last` is the latest error of a replica.
void ScanCoordinator::advance_segment(const port::Turn& turn, Operation& op, const Error& last) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    for (compare_digests(turn, op); !op.quorum.enough(); compare_digests(turn, op)) {
        auto target = next_candidate(op, *table);
        if (!target) break;
        (void)ask_replica(turn, op, *target, !segment_of(op).parts.empty() || awaits_entries(op));
    }
    // Copy the quorum to the page, for its error report. A page fails only while it has no results, and until then it
    // reads just one segment at a time.
    ops_.at(segment_of(op).page).quorum = op.quorum;
    if (op.quorum.enough()) return join_parts(turn, op);
    if (ops_.await_others(turn, op) || !op.quorum.impossible(candidate_datacentres(op, *table))) return;
    if (count_returned(context_, op)) return advance_segment(turn, op, last);
    lifecycle_.fail_round(turn, op,
                          last.detail.empty() ? too_few(op, "have complete data for the scanned range") : last);
}

void ScanCoordinator::go_on_with_returned(const port::Turn& turn, Operation& op) {
    if (!segment_of(op).joining && context_.catalogue.find(op.table) != nullptr && count_returned(context_, op))
        advance_segment(turn, op, {});
}

bool ScanCoordinator::is_outdated(const Operation& op) {
    const SegmentState& state = segment_of(op);
    return !state.joining && op.term != context_.catalogue.term(state.range.tokens);
}

void ScanCoordinator::speculate(const port::Turn& turn, Operation& op, const tables::Target& target) {
    // Ask for only a hash if the entries have already arrived. Otherwise this replica must send the entries.
    if (!ask_replica(turn, op, target, !segment_of(op).parts.empty())) advance_segment(turn, op, {});
}

/// Asks a replica for its entries. With `can_compare`, a listing of a key group asks only for their hash. Returns
/// whether a response is pending.
bool ScanCoordinator::ask_replica(const port::Turn& turn, Operation& op, const tables::Target& target,
                                  bool can_compare) {
    op.asks.push_back(ReplicaRequest{target, turn.now.steady});
    op.quorum.ask(context_.catalogue.at(op.table).placement->datacentre_of(target.node), false);
    if (target.node == context_.catalogue.self()) return read_here(turn, op);
    op.asks.back().digest = can_compare && plan_of(segment_of(op)).filter.keys.is_list;
    if (send_request(turn, op, op.asks.back())) return true;
    count_read(op, context_.catalogue.at(op.table), op.asks.back(), ReplicaRequest::State::no);
    return false;
}

bool ScanCoordinator::send_request(const port::Turn& turn, Operation& op, const ReplicaRequest& ask) {
    const SegmentState& state = segment_of(op);
    const KeyWindow& keys = plan_of(state).filter.keys;
    const wire::ScanRequest request{ops_.ref_of(op.id),
                                    op.term,
                                    op.table,
                                    state.range.tokens,
                                    state.range.reverse,
                                    state.range.resume,
                                    state.range.after_token,
                                    state.range.after_key,
                                    state.entries_to_read,
                                    static_cast<std::uint32_t>(state.bounds.bytes),
                                    op.deadline - turn.now.steady,
                                    keys.is_list,
                                    keys.is_list ? keys.stop(state.range.reverse) : View(),
                                    ask.digest};
    return ops_.send(turn, ask.target.node, request);
}

RangeQuery ScanCoordinator::query_of(const Operation& op) {
    const SegmentState& state = segment_of(op);
    const KeyWindow& keys = plan_of(state).filter.keys;
    return RangeQuery{state.range, state.entries_to_read, state.bounds.bytes, keys.is_list,
                      Bytes(keys.is_list ? keys.stop(state.range.reverse) : View())};
}

/// Reads this node's own entries for the segment. Returns false if they were read and counted at once.
bool ScanCoordinator::read_here(const port::Turn& turn, Operation& op) {
    SegmentState& state = segment_of(op);
    const bool complete = context_.catalogue.answers_for(context_.catalogue.at(op.table), state.range.tokens);
    const bool returned = context_.catalogue.may_be_stale();
    RangeQuery query = query_of(op);
    // A page that needs many reads, for example over tombstones, must let other requests run in between.
    if (plan_of(state).looked() <= loop_lines_max) {
        if (std::optional<RangePart> part = read_list_now(engine_, query)) {
            count_part(op, op.asks.back(), std::move(*part), LocalReadResult{true, {}, {}, complete, 0, returned});
            return false;
        }
    }
    const auto count = [this, id = op.id, complete, returned, began = turn.now.steady](
                           const port::Turn& later, const Result<void>& outcome, RangePart& part) {
        Operation* waiting = ops_.find(id);
        if (waiting == nullptr) return;
        waiting->waits.note(later, began, wire::WaitCause::disk);
        // If this node's read fails, as on a damaged block, the other replicas can still form the quorum.
        LocalReadResult answer{outcome.has_value(), {}, {}, complete, 0, returned};
        if (!outcome) answer.error = outcome.error();
        receive_part(later, *waiting, context_.catalogue.self(), std::move(part), answer);
        ops_.park(id);
    };
    state.own_read = reader_.start(turn, std::move(query), op.deadline, count);
    return true;
}

/// Records a replica's response, which counts towards the quorum only if it has all data of the scanned token range.
void ScanCoordinator::count_answer(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer) {
    using State = ReplicaRequest::State;
    const bool complete = answer.ok && answer.complete;
    ask.returned = complete && ask.target.owner() && answer.returned && !op.returned_wait.is_over;
    const bool counts = ask.target.owner() && !ask.returned;
    count_read(op, context_.catalogue.at(op.table), ask, !complete ? State::no : counts ? State::yes : State::lacks);
}

void ScanCoordinator::count_part(Operation& op, ReplicaRequest& ask, RangePart part, const LocalReadResult& answer) {
    SegmentState& state = segment_of(op);
    const bool is_list = plan_of(state).filter.keys.is_list;
    if (is_list && ask.target.node == context_.catalogue.self() && !part.lines.empty())
        context_.catalogue.count_list({part.lines.front().token, op.table, part.lines.front().key});
    if (answer.ok && answer.complete) state.parts.push_back(std::move(part));
    count_answer(op, ask, answer);
}

/// Counts the replicas whose hash matches the entries received, and if necessary asks the others for their entries.
void ScanCoordinator::compare_digests(const port::Turn& turn, Operation& op) {
    SegmentState& state = segment_of(op);
    if (state.digests.empty() || (state.parts.empty() && awaits_entries(op))) return;
    for (RangePart& part : state.parts) {
        if (part.hash != 0) continue;
        for (const wire::ScanLine& line : part.lines) part.add_to_hash(line.key, line.entry);
    }
    for (const auto& [from, answer] : std::exchange(state.digests, {})) {
        ReplicaRequest* ask = op.awaited(from);
        if (ask == nullptr || !ask->digest) continue;
        if (std::ranges::count(state.parts, answer.hash, &RangePart::digest) != 0) {
            count_answer(op, *ask, answer);
            continue;
        }
        *ask = ReplicaRequest{ask->target, turn.now.steady};
        if (!send_request(turn, op, *ask))
            count_read(op, context_.catalogue.at(op.table), *ask, ReplicaRequest::State::no);
    }
}

void ScanCoordinator::receive_part(const port::Turn& turn, Operation& op, NodeId from, RangePart part,
                                   const LocalReadResult& answer) {
    ReplicaRequest* ask = op.awaited(from);
    if (ask == nullptr || context_.catalogue.find(op.table) == nullptr) return;
    SegmentState& state = segment_of(op);
    if (answer.ok && answer.complete && answer.hash != 0) {
        ask->is_covered = true;  // The replica has responded, so it needs no speculative read.
        state.digests.emplace_back(from, answer);
    } else {
        count_part(op, *ask, std::move(part), answer);
    }
    if (!state.joining) advance_segment(turn, op, answer.error);
}

/// Whether the replicas' responses are small enough to be merged on the event loop.
bool ScanCoordinator::is_short(const SegmentState& state) {
    std::size_t lines = 0, bytes = 0;
    for (const RangePart& part : state.parts) {
        lines += part.lines.size();
        bytes += part.bytes();
    }
    return lines <= loop_lines_max && bytes <= loop_bytes_max;
}

void ScanCoordinator::join_parts(const port::Turn& turn, Operation& op) {
    SegmentState& state = segment_of(op);
    state.joining = true;
    op.candidates.clear();
    op.epoch_wait.until = port::never;
    const ScanFilter& filter = plan_of(state).filter;
    const bool at_once = filter.keys.is_list && is_short(state);
    const ConflictResolver& resolver = *context_.catalogue.at(op.table).resolver.resolver;
    auto merged = std::make_unique<MergedCursor>(std::move(state.parts), op.table, state.range.reverse, resolver);
    auto work =
        std::make_unique<ScanWork>(std::move(merged), state.range, resolver, turn.now.wall, state.bounds, filter);
    const auto joined = [this, id = op.id, began = turn.now.steady, &result = work->result](
                            const port::Turn& later, const Result<void>& outcome) {
        Operation* waiting = ops_.find(id);
        if (waiting == nullptr) return;
        waiting->waits.note(later, began, wire::WaitCause::queue);
        if (!outcome) return lifecycle_.refuse(later, id, outcome.error());
        result.achieved = waiting->quorum.achieved();
        end_segment(later, *waiting, std::move(result));
    };
    if (!at_once) return works_.start(turn, port::WorkQueue::read, op.deadline, std::move(work), joined);
    work->run();
    joined(turn, work->finish());
}

void ScanCoordinator::hear(const port::Turn& turn, NodeId from, const wire::ScanResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::reading_segment || segment_of(*op).joining) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (ops_.pauses_for(turn, *op, answer.fault)) return;
    RangePart part;
    part.more = answer.more;
    part.lines.reserve(answer.lines.size());
    for (const wire::ScanLine& line : answer.lines) part.keep(line);
    LocalReadResult outcome{answer.fault.none(), {}, {}, answer.complete, answer.digest, answer.returned};
    if (!outcome.ok) outcome.error = ops_.with_node_name(from, answer.fault.error());
    receive_part(turn, *op, from, std::move(part), outcome);
    ops_.park(id);
}

}  // namespace ashlar::request
