// The part of Cluster for tables with key groups, whose clients list groups and extend TTLs (touch). At the end of a
// run, listing a group must return the same values as reading its keys one by one. Anti-entropy alone must also repair
// a replica that has missed some writes and a touch.
#include <algorithm>

#include "ashlar/plugin.h"
#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

constexpr Duration owner_stopped_within = seconds(10), owner_back_within = seconds(30);
/// A value's TTL before and after the touch. The extended TTL is so long that no clock skew can expire the value.
constexpr Duration first_ttl = seconds(8), touched_ttl = seconds(86'400);
/// How many keys let_owner_miss_writes() writes before it stops a replica, and how many it writes in total.
constexpr int keys_before_absence = 3, keys_with_absence = 10;

/// The group's prefix is long so that its keys share a token even with the `ordered` partitioner.
Bytes missed_key(int number) {
    return kit::text("while one is away/", number);
}

}  // namespace

void Cluster::draw_groups(SeededRandom random) {
    swarm_.key_shape = KeyShape::grouped;
    swarm_.keys = std::max(swarm_.keys, 10u);
    swarm_.groups = static_cast<std::uint32_t>(1 + random.below(5));
    swarm_.list = 2 + random.below(10);
    const std::uint64_t touch = 5 + random.below(20);
    if ((capabilities_of(PluginKind::conflict_resolver, plan_.recipe.resolver) & prefers_later_expiry) != 0)
        swarm_.touch = touch;
    swarm_.with_ttl = 200'000 + random.below(700'000);
    // Set the limits so low that even small groups are repaired key by key and are reported as large in gossip.
    swarm_.limits.keys_fetched_whole = 1;
    swarm_.limits.group_keys_warn = 4;
    // Key groups cannot be used with the `ordered` partitioner, which keeps related keys together anyway.
    const bool may_group = !storm_.ordered;
    Terms own = draw_terms(storm_, random);
    own.ttl = Duration{0};
    crowd_ = {SteadyTable{"groups", Terms{storm_.owners()}, may_group}, SteadyTable{"own-groups", own, may_group}};
    storm_.tables = crowd_.size();
}

void Cluster::compare_lists() {
    for (const SteadyTable& table : town_->tables)
        for (std::uint32_t group = 0; group < swarm_.groups && !wrong(); ++group)
            compare_list(table.name, kit::text("g", group, "/"), random_.one_in(2));
}

/// Checks that listing a prefix returns the same values as gets of its keys. All requests go to one machine, so that a
/// single clock decides what has expired. Keys whose values expire during the check are skipped.
void Cluster::compare_list(const std::string& table, const Bytes& prefix, bool reverse) {
    const std::size_t at = random_.below(serving().size());
    const auto gets = [&] {
        std::map<Bytes, std::vector<Bytes>> out;
        for (std::uint32_t i = 0; i < swarm_.keys && !wrong(); ++i)
            if (const Bytes key = swarm_.key(i); key.starts_with(prefix))
                out[key] = read_from(Place{table + "/" + key, table, key}, at, Consistency{Level::all, 0});
        return out;
    };
    const auto before = gets();
    OwnedOrder order;
    order.call = port::Call::scan;
    order.table = table;
    order.prefix = prefix;
    order.reverse = reverse;
    order.consistency = Consistency{Level::all, 0};
    std::map<Bytes, std::vector<Bytes>> listed;
    for (bool more = true; more && !wrong();) {
        const OwnedAnswer page = ask(*serving()[at]->machine, order);
        if (page.kind != OwnedAnswer::Kind::reply)
            return complain("a list fails after the faults have ended: " + page.failure.error.detail);
        for (const OwnedAnswer::One& item : page.items) std::ranges::sort(listed[item.key] = item.values);
        more = order.has_page = page.has_page;
        order.page = page.page;
    }
    // A replica with a fast clock may drop a value as expired while the coordinator still considers it valid. A list
    // can then lack the value although a get finds it.
    const auto lacks_only_expired = [&](const Bytes& key, const std::vector<Bytes>& values) {
        for (const auto* post : serving()) {
            const auto held = post->machine->held(table, key, post->machine->wall());
            if (held && held->owner && std::ranges::includes(values, listed[key]) &&
                std::ranges::is_permutation(held->values, listed[key]))
                return true;
        }
        return false;
    };
    for (const auto& [key, values] : gets())
        if (!wrong() && before.at(key) == values && listed[key] != values && !lacks_only_expired(key, values))
            complain(kit::text("a list does not equal the gets: key ", table, "/", key, " has ", values.size(),
                               " values, and ", listed[key].size(), " in the list"));
}

/// Writes a key and ignores the outcome, because the caller checks only that the replicas end up equal.
void Cluster::write_in_group(Machine& asked, const Bytes& key, Duration ttl) {
    OwnedOrder put;
    put.call = port::Call::put;
    put.table = town_->tables.front().name;
    put.item.key = put.item.value = key;
    put.item.has_ttl = ttl.us != 0;
    put.item.ttl = ttl;
    put.consistency = Consistency{Level::one, 0};
    if (!wrong()) ask(asked, put);
}

bool Cluster::is_proven_since(const std::string& name, Instant since) const {
    return std::ranges::all_of(serving(), [&](const Post* post) {
        if (!post->machine->up()) return false;
        const auto& tables = post->machine->node()->tables();
        const auto table = std::ranges::find(tables, name, &port::Table::name);
        const node::Facts facts = post->machine->node()->facts();
        const auto& all = facts.convergence.tables;
        const auto state = std::ranges::find(all, table->id, &repair::Convergence::Table::table);
        // A member has no anti-entropy state for the table if it replicates none of the table's partitions. That can
        // happen in a ring with few partitions.
        return state == all.end() || (state->never_proven == 0 && state->oldest < agenda_.now() - since);
    });
}

/// In half of the seeds, stops a replica, lets it miss some writes and a touch, and checks that anti-entropy alone
/// repairs it. Hinted handoff and read repair would get there first, so hints are dropped and no client reads. The
/// restarted replica must end up with the missed keys, and the touched value must replace its expired copy, whichever
/// replica starts the Merkle tree comparison.
void Cluster::let_owner_miss_writes() {
    SeededRandom random(plan_.seed ^ 0x6d6973736564);
    if (!persistent_ || town_->tables.empty() || !random.one_in(2)) return;
    const std::string table = town_->tables.front().name;
    const Bytes session = missed_key(0);
    std::vector<Machine*> owners;
    for (const Post* post : serving())
        if (const auto held = post->machine->held(table, session, post->machine->wall()); held && held->owner)
            owners.push_back(post->machine.get());
    if (owners.size() < 2) return;
    const std::size_t drawn = random.below(owners.size());
    Machine &away = *owners[drawn], &asked = *owners[(drawn + 1) % owners.size()];
    for (int i = 1; i < keys_before_absence; ++i) write_in_group(asked, missed_key(i), Duration{0});
    write_in_group(asked, session, first_ttl);
    const Instant expired = agenda_.now() + first_ttl;
    agenda_.run(agenda_.now() + seconds(1));

    away.stop([] {});
    agenda_.run(agenda_.now() + owner_stopped_within, [&away] { return !away.up(); });
    if (away.up()) return complain("a node does not stop when asked");
    OwnedOrder touch;
    touch.table = table;
    touch.item.key = session;
    touch.item.touch = touched_ttl;
    touch.consistency = Consistency{Level::one, 0};
    const WallTime promised = asked.wall() + touched_ttl;
    const std::vector<WallTime> expiries = ask(asked, touch).item.expiries;
    const bool is_touched = !expiries.empty() && promised <= expiries.front();
    for (int i = keys_before_absence; i < keys_with_absence; ++i) write_in_group(asked, missed_key(i), Duration{0});
    agenda_.run(std::max(expired, agenda_.now() + seconds(5)));

    network_->lose_hints(true);
    start_all();
    agenda_.run(agenda_.now() + seconds(1));  // Lets the restarted node schedule its anti-entropy rounds.
    const Instant back = agenda_.now(), until = back + Duration{3 * swarm_.limits.convergence_target.us};
    while (!wrong() && !is_proven_since(table, back)) {
        if (until < agenda_.now()) return complain("an owner is back, and its table is not proven equal without hints");
        agenda_.run(agenda_.now() + seconds(1));
    }
    for (int i = 0; i < keys_with_absence && !wrong(); ++i)
        if (const std::string what = difference(Place{{}, table, missed_key(i)}); !what.empty())
            complain("an owner was away, and though proven equal " + what);
    if (wrong()) return;
    if (const auto held = away.held(table, session, away.wall()); is_touched && held && held->values.empty())
        return complain("early: a touched value is gone, since an owner that missed the touch has let it expire");
    network_->lose_hints(false);
    agenda_.run(agenda_.now() + owner_back_within, [this] { return !hints_owed(); });
}

}  // namespace ashlar::sim
