// The part of Cluster that creates many tables with their own replica counts, as in a cluster that several teams share.
// An operator creates them one by one at the start, and they are never dropped.
#include <utility>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {

/// One cluster in six gets extra tables: either 3 to 22 of them, or 97.
void Cluster::draw_crowd(SeededRandom random) {
    if (storm_.nodes < 2 || !random.one_in(6)) return;
    const std::uint64_t count = random.one_in(3) ? 97 : 3 + random.below(20);
    for (std::uint64_t i = 0; i < count; ++i) {
        Terms terms = draw_terms(storm_, random);
        terms.ttl = Duration{0};
        crowd_.push_back(SteadyTable{kit::text("team-", i), std::move(terms)});
    }
    storm_.tables = crowd_.size();
}

void Cluster::make_crowd() {
    if (healed_ || town_->tables.size() == crowd_.size()) return;
    const SteadyTable& next = crowd_[town_->tables.size()];
    Machine* machine = anybody_listening();
    const auto later = [this] { agenda_.in(milliseconds(50), [this] { make_crowd(); }); };
    if (machine == nullptr) return later();
    port::CreateTable order{{{}, {}, next.name}};
    name_terms(order, next.terms);
    if (next.is_grouped) order.table.group_by = "/";
    tables_[next.name] = TableFate::asked;
    machine->administer({std::move(order)}, [this, later](const OwnedAnswer& answer) {
        const SteadyTable& asked = crowd_[town_->tables.size()];
        // If the table already exists, an earlier attempt has created it without getting a response.
        const bool is_made =
            answer.kind == OwnedAnswer::Kind::reply || answer.failure.error.detail.ends_with("already exists");
        tables_[asked.name] = is_made ? TableFate::made : TableFate::doubtful;
        if (is_made) town_->tables.push_back(asked);
        later();
    });
}

}  // namespace ashlar::sim
