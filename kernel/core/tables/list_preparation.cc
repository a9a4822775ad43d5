#include "tables/list_preparation.h"

#include <algorithm>
#include <utility>

#include "base/work_of.h"

namespace ashlar::tables {

std::shared_ptr<const ring::Topology> topology_of(const ledger::Agreed& state, const ring::Replicators& replicators) {
    ring::RingCache& cache = replicators.cache();
    if (!state.move.any()) return cache.topology(state.ring, state.ring_epoch(), state.replicator);
    return cache.topology(state.ring, state.move, state.replicator, [&state] { return state.members(); });
}

std::vector<Replication> replications_of(const port::Table& table, const port::RingMove& move) {
    std::vector<Replication> out(move.former.size() + 1, table.replication);
    for (std::size_t i = 0; i < move.former.size(); ++i)
        for (const auto& [id, replication] : move.former[i].replication)
            if (id == table.id) out[i] = replication;
    return out;
}

void ListPreparation::prepare(const port::Turn& turn, const ledger::Agreed& state, Then then) {
    struct Prepared {
        std::shared_ptr<const ring::Topology> topology;
        std::vector<std::shared_ptr<ring::PreferenceLists>> ready;
        std::vector<std::pair<std::shared_ptr<ring::PreferenceLists>, const Replicator*>> missing;
    };
    const auto prepared = std::make_shared<Prepared>();
    prepared->topology = topology_of(state, replicators_);
    std::vector<std::vector<Replication>> seen;
    for (const port::Table& table : state.tables) {
        std::vector<Replication> replications = replications_of(table, state.move);
        if (std::ranges::find(seen, replications) != seen.end()) continue;
        for (std::size_t layout = 0; layout < replications.size(); ++layout) {
            const std::string& name = prepared->topology->replicator(layout);
            auto [lists, is_ready] = replicators_.cache().reserve(
                replicators_.name_of(name), prepared->topology->layouts()[layout], replications[layout]);
            if (is_ready)
                prepared->ready.push_back(std::move(lists));
            else
                prepared->missing.emplace_back(std::move(lists), &replicators_.of(name));
        }
        seen.push_back(std::move(replications));
    }
    if (prepared->missing.empty() && waiting_ == 0) return then(turn, prepared);
    ++waiting_;
    auto work = base::work_of([prepared]() -> Result<void> {
        for (const auto& [lists, replicator] : prepared->missing) lists->compute(*replicator);
        return {};
    });
    works_.start(turn, port::WorkQueue::plan, std::move(work),
                 [this, prepared, then = std::move(then)](const port::Turn& later, const Result<void>&) {
                     --waiting_;
                     for (const auto& [lists, replicator] : prepared->missing) replicators_.cache().mark_ready(*lists);
                     then(later, prepared);
                 });
}

}  // namespace ashlar::tables
