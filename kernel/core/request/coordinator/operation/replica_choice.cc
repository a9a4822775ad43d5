#include "request/coordinator/operation/replica_choice.h"

#include <utility>

#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {

void begin_round(const CoordinatorContext& context, Operation& op, const std::shared_ptr<const ring::Needs>& needs,
                 const tables::ServedTable& table, const Walk& walk, const TokenRange& tokens) {
    op.term = context.catalogue.term(tokens);
    op.quorum.init(needs, walk.owners, table.placement->ring().epoch, !op.strict);
    op.asks.clear();
    op.epoch_wait.has_passed_by = false;
}

Result<void> renew_needs(const CoordinatorContext& context, Operation& op) {
    const tables::ServedTable* table = context.catalogue.find(op.table);
    if (table == nullptr) return table_dropped();
    if (op.write_needs == nullptr) return {};
    auto needs = table->placement->write_needs(op.write_level, op.token);
    if (!needs) return needs.error();
    op.write_needs = std::move(*needs);
    return {};
}

void choose_readers(const CoordinatorContext& context, Operation& op, const std::shared_ptr<const ring::Needs>& needs,
                    const tables::ServedTable& table, const TokenRange& tokens, Token first) {
    const Walk& walk = table.placement->walk(first);
    begin_round(context, op, needs, table, walk, tokens);
    op.returned_wait = {};
    table.orders->as_of(context.members.changes());
    op.candidates = table.orders->readers(walk, context.catalogue.self(), context.health, !op.strict);
}

Result<void> choose_readers_of_both_rings(const CoordinatorContext& context, Operation& op,
                                          const tables::ServedTable& table) {
    const auto needs = table.placement->write_needs(op.read_level, op.token);
    if (!needs) return needs.error();
    const Walk& walk = table.placement->writers(op.token);
    begin_round(context, op, *needs, table, walk, TokenRange{op.token, op.token});
    op.returned_wait = {};
    tables::choose_readers(walk, context.catalogue.self(), context.health, false, op.candidates);
    return {};
}

std::optional<tables::Target> next_candidate(Round& round, const tables::ServedTable& table) {
    auto wanted = std::find_if(round.candidates.begin(), round.candidates.end(), [&](const tables::Target& target) {
        return round.quorum.wants(table.placement->datacentre_of(target.node));
    });
    if (wanted == round.candidates.end()) return std::nullopt;
    const tables::Target target = *wanted;
    round.candidates.erase(wanted);
    return target;
}

std::vector<View> candidate_datacentres(const Round& round, const tables::ServedTable& table) {
    std::vector<View> out;
    for (const tables::Target& target : round.candidates) out.push_back(table.placement->datacentre_of(target.node));
    return out;
}

void count_read(Round& round, const tables::ServedTable& table, ReplicaRequest& ask, ReplicaRequest::State state) {
    const bool counts = state == ReplicaRequest::State::yes;
    ask.state = state;
    // The failed replica may have been asked in place of a slow one, so allow another speculative read.
    if (!counts) {
        for (ReplicaRequest& other : round.asks) other.is_covered = false;
    }
    round.quorum.add(Quorum::Answer{counts, ask.target.owner(), false, false,
                                    table.placement->datacentre_of(ask.target.node), ask.sides});
}

bool count_returned(const CoordinatorContext& context, Operation& op) {
    const tables::ServedTable* table = context.catalogue.find(op.table);
    if (table == nullptr) return false;
    op.returned_wait = {port::never, true};
    bool any = false;
    for (ReplicaRequest& ask : op.asks) {
        if (!std::exchange(ask.returned, false)) continue;
        any = true;
        ask.state = ReplicaRequest::State::yes;
        op.quorum.admit(
            Quorum::Answer{true, true, false, false, table->placement->datacentre_of(ask.target.node), ask.sides});
    }
    return any;
}

std::vector<NodeId> without_write(const CoordinatorContext& context, const Operation& op, bool ended) {
    std::vector<NodeId> out;
    tables::ServedTable* table = context.catalogue.find(op.table);
    if (!op.is_writing() || !op.outcome.may_be_applied || op.entry.empty() || table == nullptr) return out;
    const Walk& walk = table->placement->writers(op.token);
    for (std::uint32_t i = 0; i < walk.owners; ++i) {
        const NodeId owner = walk.nodes[i];
        const bool held = std::any_of(op.asks.begin(), op.asks.end(), [&](const ReplicaRequest& ask) {
            const bool has = ask.state == ReplicaRequest::State::yes || (!ended && ask.is_waiting());
            return has && (ask.target.node == owner || ask.target.absent == owner);
        });
        if (!held && owner != context.catalogue.self()) out.push_back(owner);
    }
    return out;
}

}  // namespace ashlar::request
