#include "node/first_start.h"

#include <algorithm>

#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "ledger/stored_engine.h"
#include "node/first_state.h"
#include "port/machine.h"
#include "ring/rack_plan.h"

namespace ashlar::node {
namespace {

/// ledger::State::life() has 16 bits for the incarnation and 16 bits for the number of starts within it.
constexpr std::uint32_t starts_max = 0xffff;

Error another(View what, View made, View wanted, View cure) {
    return fail(Code::unsupported, kit::text("this data was created with ", what, " '", made,
                                             "', but the configuration specifies '", wanted, "': ", cure));
}

/// Fails unless the replicator plugins of the current ring and of all earlier rings still in use are loaded.
Result<void> check_replicators(const ledger::State& state, const Identity& wanted) {
    std::vector<std::string> used{replicator_of(state, wanted.replicator)};
    for (const port::FormerRing& former : state.agreed.move.former)
        if (!former.replicator.empty()) used.push_back(former.replicator);
    for (const std::string& name : used)
        if (name != wanted.replicator && std::ranges::count(wanted.replicators, name) == 0)
            return fail(Code::unsupported,
                        kit::text("the cluster uses the replicator ", name,
                                  ", which is not loaded: install replicator_", name, ".so in plugins.directory"));
    return {};
}

Result<void> check_same_engine(const ledger::State& state, const Identity& wanted) {
    if (const auto stored = ledger::StoredEngine::parse(state.engine); stored.is_converting())
        return fail(Code::unsupported,
                    kit::text("the conversion of this node's data to storage engine '", stored.name,
                              "' was interrupted: finish it with `ashlard --convert-engine ", stored.name, "`"));
    if (state.engine == wanted.engine) return {};
    return another("storage engine", state.engine, wanted.engine,
                   kit::text("set storage_engine.use to ", state.engine,
                             ", or convert the data with `ashlard --convert-engine ", wanted.engine, "`"));
}

Result<void> check_same(const ledger::State& state, const Identity& wanted) {
    constexpr View place = "point node.data_directory at this node's own data, or restore the previous setting";
    constexpr View cluster =
        "restore the previous setting, because a cluster cannot be renamed and joining nodes must use its name. If "
        "this node holds no data yet, you can start it with an empty data directory instead";
    constexpr View choice = "restore the previous setting, or start with an empty data directory and import the data";
    if (state.cluster != wanted.cluster) return another("cluster.name", state.cluster, wanted.cluster, cluster);
    // A node without a ring may be renamed, because no member knows its name and it stores no data.
    if (state.name != wanted.name && state.agreed.epoch().value != 0)
        return another("node.name", state.name, wanted.name, place);
    if (auto same = check_same_engine(state, wanted); !same) return same;
    if (state.partitioner != wanted.partitioner) {
        return another("partitioner", state.partitioner, wanted.partitioner, choice);
    }
    if (auto loaded = check_replicators(state, wanted); !loaded) return loaded;
    for (const port::Table& table : state.agreed.tables) {
        if (std::find(wanted.resolvers.begin(), wanted.resolvers.end(), table.resolver) == wanted.resolvers.end()) {
            return fail(Code::unsupported,
                        kit::text("table '", table.name, "' was created with conflict resolver '", table.resolver,
                                  "', which is not loaded: install it in plugins.directory"));
        }
    }
    return {};
}

/// Fails if the configured resolver differs from that of the table `default`, which was fixed at the first start.
Result<void> check_default_resolver(const ledger::State& state, const Identity& wanted) {
    for (const port::Table& table : state.agreed.tables) {
        if (table.id.value != 1 || table.name != "default" || table.resolver == wanted.default_resolver) continue;
        return another("conflict resolver (table 'default')", table.resolver, wanted.default_resolver,
                       "restore the previous setting, or create a new table with the other resolver");
    }
    return {};
}

/// Advances the incarnation. With `as_new_actor`, the node also gets a new ID in vector clocks (a new actor).
void advance_incarnation(ledger::State& state, bool as_new_actor) {
    const std::uint32_t keyed = state.keyed_life();
    const bool used_up = state.starts >= starts_max;
    if (as_new_actor || used_up) ++state.incarnation;
    state.starts = as_new_actor || used_up ? 0 : state.starts + 1;
    // After a clean restart, `keyed_since` lets the per-key version counters continue. While the node metadata is in an
    // older format without this field, they start again under a new ID, which adds an entry to each vector clock.
    const bool has_place = state.clean && !as_new_actor && !used_up && lives_are_noted(state);
    state.keyed_since = has_place ? keyed : 0;
}

/// A single-node cluster creates its first ring without consensus.
Result<void> found_alone(ledger::State& state, const Identity& wanted, Random& random, const Partitioner& partitioner) {
    if (state.agreed.epoch().value != 0 || wanted.expect > 1 || wanted.joins) return {};
    if (state.vote.epoch.value != 0) {
        return fail(Code::unsupported,
                    "this node has already voted to form a cluster of several nodes, but cluster.initial_size is now "
                    "1: restore the previous setting, or start with an empty data directory");
    }
    std::vector<Member> members{
        Member{state.node, wanted.datacentre, wanted.rack, wanted.capacity, port::machine_number(wanted.machine)}};
    auto first = first_agreed(wanted, members, random, partitioner);
    if (!first) return first.error();
    state.agreed = std::move(*first);
    ledger::name_machines(state.agreed, {&wanted.machine, 1});
    return {};
}

}  // namespace

std::string replicator_of(const ledger::State& state, const std::string& configured) {
    if (!state.agreed.replicator.empty()) return state.agreed.replicator;
    const bool others = state.agreed.members().size() > 1;
    return others && !state.replicator.empty() ? state.replicator : configured;
}

Result<ledger::Agreed> first_agreed(const Identity& wanted, std::span<const Member> members, Random& random,
                                    const Partitioner& partitioner, const Replicator* replicator) {
    ledger::Agreed agreed;
    port::Table table;
    table.id = TableId{1};
    table.name = "default";
    table.replication = wanted.replication;
    table.resolver = wanted.default_resolver;
    table.engine = wanted.engine;
    table.read = wanted.read;
    table.write = wanted.write;
    agreed.tables.push_back(table);
    agreed.last_table = 1;
    agreed.origin = agreed.stamp = random.next();

    PlanRequest request;
    request.members = members;
    if (wanted.replication.per_datacentre.empty()) request.replicas = wanted.replication.replicas;
    auto ring = replicator == nullptr ? partitioner.plan(request)
                                      : ring::plan_over_racks(partitioner, *replicator, wanted.replication, request);
    if (!ring) return ring.error();
    if (ring->claims.empty())
        return fail(Code::unsupported, "the partitioner returned an initial ring with no partitions");
    agreed.ring = std::move(*ring);
    agreed.ring.members.assign(members.begin(), members.end());
    return agreed;
}

Result<void> prepare(ledger::Ledger& ledger, const Identity& wanted, Random& random, const Partitioner& partitioner) {
    ledger::State state;
    if (ledger.has_state()) {
        state = ledger.state();
        if (auto same = check_same(state, wanted); !same) return same;
        if (auto same = check_default_resolver(state, wanted); !same) return same;
    } else {
        state = first_state(wanted, random);
    }
    state.name = wanted.name;
    state.replicator = replicator_of(state, wanted.replicator);
    if (auto founded = found_alone(state, wanted, random, partitioner); !founded) return founded;
    if (ledger.has_state() && state == ledger.state()) return {};
    return ledger.store_now(state);
}

Result<void> start_incarnation(ledger::Ledger& ledger, EngineKeeps keeps, std::uint64_t block,
                               const RememberedIdentity& past) {
    if (!past.duplicate_at.empty()) return {};  // A duplicate of a running node must change nothing.
    ledger::State state = ledger.state();
    const std::size_t members = state.agreed.members().size();
    const bool others = members > 1;
    const bool forgetful = keeps == EngineKeeps::nothing;
    // After a crash, any reserved version counter may already have been used for a write.
    if (!state.clean) state.counter_used = std::max(state.counter_used, state.counter_lease);
    // A node must hold every version that it has created under its current ID in vector clocks (its actor). After a
    // crash that lost unsynced writes, or on an older copy of its disk, it may not hold them all. In those cases the
    // node therefore takes a new ID.
    const std::uint32_t known_as = state.known_life();
    // If this disk is an outdated copy, continue from the latest incarnation that the other members have seen.
    state.incarnation = std::max(state.incarnation, ledger::incarnation_of(past.verdict.lost_incarnation));
    const bool may_have_lost = !state.clean || keeps != EngineKeeps::all || !past.is_confirmed;
    if (!state.clean || members != 1) advance_incarnation(state, others && may_have_lost);
    const bool is_unheard = others && past.life != 0 && !past.is_answered;
    state.known_as = is_unheard && lives_are_noted(state) ? known_as : 0;
    if (others && (forgetful || past.is_older())) ledger::open_gap(state, TokenRange{});
    if (state.incarnation > ledger::incarnation_max) {
        return fail(Code::unsupported,
                    kit::text("this node has used all ", ledger::incarnation_max,
                              " incarnation numbers. One is used at each start after an unclean shutdown or with no "
                              "other member reachable. Find the cause, then start the node with an empty data "
                              "directory, which gives it a new node ID"));
    }
    // Reserve more version counters, but never lower the limit, or other members would take this disk for an old copy.
    state.counter_lease = std::max(state.counter_lease, state.counter_used + block);
    state.clean = false;
    return ledger.store_now(state);
}

}  // namespace ashlar::node
