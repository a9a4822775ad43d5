#include "node/components.h"

#include <utility>

#include "kit/text.h"
#include "member/compatibility.h"
#include "node/common_tables.h"
#include "node/initial_self.h"
#include "node/readable_state.h"
#include "repair/partition_sizes.h"

namespace ashlar::node {
namespace {

/// The most threads that update the Merkle trees.
constexpr std::size_t tree_lookup_threads = 16;

}  // namespace

Node::Components::Components(Parts given)
    : parts(std::move(given)),
      forest(parts.limits.keys_per_bucket * 2, parts.limits.tracked_keys_most),
      engine(*parts.engine, forest, parts.trees != nullptr),
      changes(*parts.ledger, works),
      guard(changes, *parts.log, *parts.meter),
      dots(changes, parts.past.epoch),
      missing(changes),
      replicators(loaded_replicators(parts)),
      members(*parts.detector, *parts.random, *parts.log, *parts.meter, cluster_of(parts), self_of(parts)),
      addresses(changes, members, parts.limits, parts.past),
      proven_names(changes, members, *parts.log, *parts.meter),
      quarantine(*parts.log, parts.past.duplicate_at, self_of(parts)),
      older_copy(parts.past, members.self().incarnation, dots, parts.limits.tombstone_grace, missing, *parts.log),
      health(members, changes.state()),
      cluster_view(members, changes),
      catalogue(replicators, loaded_resolvers(parts), ring::Seat{changes.state().node, members.self().datacentre},
                &missing),
      hints(engine, works, members, catalogue, parts.limits, *parts.log, *parts.meter, parts.random->next() >> 1),
      awaited_hints(catalogue, members, hints),
      fence(catalogue),
      commits(engine, works, parts.limits),
      stamps(parts.limits.clock_skew, *parts.log),
      entries(catalogue, stamps),
      past_actors(changes, members, parts.limits),
      run_id(parts.random->next()),
      coordinator(request::CoordinatorContext{*parts.partitioner, parts.limits, catalogue, dots, health, stamps, fence,
                                              requests, past_actors, guard, members, *memory},
                  engine, works, range_reader, commits, changes, hints, *parts.meter, run_id),
      replica_server(catalogue, fence, engine, works, range_reader, commits, members, hints, stamps, requests, *memory,
                     parts.limits, *parts.meter),
      consensus(consensus_parts()),
      rights_survey(changes, guard, members, consensus),
      setting_changes(guard, rights_survey, propose()),
      table_changes(catalogue, changes, engine, commits, *parts.log, table_defaults(), parts.engine_is_persistent,
                    setting_changes,
                    [this](ledger::Agreed& state, TableId table, const Replication& replication) {
                        return ring_mover.move_replicas(state, table, replication);
                    }),
      maintenance(engine, works, parts.limits, *parts.log, catalogue, coordinator.background_pace(), members.clocks()),
      joiner(parts.resolvers),
      range_hashes(forest, engine, parts.summing != nullptr ? *parts.summing : joiner, works,
                   coordinator.background_pace(), *parts.meter,
                   {parts.limits.group_keys_warn, parts.limits.group_bytes_warn}, tree_lookup_threads),
      anti_entropy({forest, range_hashes, engine, joiner, works, members, catalogue, fence, entries, commits, hints,
                    missing, past_actors, coordinator.background_pace(), parts.limits, *parts.log, *parts.meter},
                   parts.random->next() >> 1),
      block_repair(engine, commits, missing, catalogue, members, hints, *parts.log, *parts.meter),
      leftovers(engine, forest, works, catalogue, hints, *parts.log),
      ring_mover(mover_parts()),
      load_survey(
          catalogue, members, engine,
          [this](const std::vector<Token>& firsts) {
              return repair::partition_sizes(firsts, forest, engine.table_sizes());
          },
          [this](const TokenRange& partition) { return repair::cuts_within(partition, forest); }),
      tree_saver(
          parts.trees, [this] { return tree_header(parts, forest); }, forest, *parts.engine, commits, works,
          parts.limits, *parts.log),
      background_pressure(parts.meter->metric(
          "ashlar_background_throttle_percent",
          "How much background work is slowed down for clients, from 0 (not at all) to 100 (its minimum rate).")),
      quiet_read_p99(parts.meter->status_only("request_quiet_read_p99_us")),
      quiet_write_p99(parts.meter->status_only("request_quiet_write_p99_us")) {
    fence.connect(consensus);
    catalogue.keep_order((parts.partitioner_capabilities & keeps_key_order) != 0);
    catalogue.replace(changes.state().agreed);
    // A node without a ring needs the default resolver for its first table.
    if (changes.state().agreed.tables.empty())
        members.use({parts.default_resolver});
    else
        members.use(resolvers_of(changes.state().agreed.tables));
}

kit::TableSettings Node::Components::table_defaults() const {
    kit::TableSettings out;
    out.resolver = parts.default_resolver;
    out.engine = parts.engine_name;
    out.replication = parts.identity.replication;
    out.read = parts.identity.read;
    out.write = parts.identity.write;
    return out;
}

request::SettingChanges::Propose Node::Components::propose() {
    return [this](const port::Turn& turn, auto edit, Instant deadline, auto then) {
        consensus.propose(turn, readable(std::move(edit)), deadline, std::move(then));
    };
}

/// When vector clocks have accumulated too many writer IDs (actors), proposes that all nodes write under new IDs from
/// the next epoch on, so that the old IDs can be dropped. A failed proposal is repeated while some key still needs it.
void Node::Components::cut_epochs(const port::Turn& turn) {
    if (past_actors.should_propose_epoch(turn) && !wanted_cut)
        wanted_cut = {changes.state().agreed.named_from, turn.now.steady};
    if (!wanted_cut || !consensus.has_turn(turn.now.steady, wanted_cut->since)) return;
    const auto cut = [was = std::exchange(wanted_cut, std::nullopt)->what](ledger::Agreed& state) -> Result<void> {
        if (state.named_from != was) return fail(Code::conflict, "another node has already made this change");
        state.named_from = Epoch{state.epoch().value + 1};
        return {};
    };
    consensus.propose(turn, readable(cut), Instant{}, [](const port::Turn&, const Result<void>&) {});
}

consensus::Edit Node::Components::readable(consensus::Edit edit) {
    return [this, edit = std::move(edit)](ledger::Agreed& state) -> Result<void> {
        const ledger::Agreed before = state;
        if (auto edited = edit(state); !edited) return edited;
        if (auto read = check_readable(before, state, members, changes.state().addresses); !read) return read;
        return check_resolvers(before, state, members);
    };
}

balance::RingMover::Parts Node::Components::mover_parts() {
    return {changes,
            members,
            *parts.partitioner,
            replicators,
            works,
            *parts.log,
            [this](const port::Turn& turn, auto edit, Instant deadline, auto then, std::vector<NodeId> dead) {
                consensus.propose(turn, readable(std::move(edit)), deadline, std::move(then), std::move(dead));
            },
            [this](const port::Turn& turn, balance::LoadSurvey::Then then) { load_survey.ask(turn, std::move(then)); }};
}

consensus::Parts Node::Components::consensus_parts() {
    auto first = [this](const std::vector<Member>& members) {
        return first_agreed(parts.identity, members, *parts.random, *parts.partitioner, parts.replicator);
    };
    auto decided = [this](const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
        if (!newly_missing.empty()) missing.note_marked(std::exchange(newly_missing, {}));
        guard.follow();
        guard.audit().learned(before, now);
        table_changes.decided(turn, before, now);
        for (const auto& module : modules) module->decided(turn, before, now);
        members.use(resolvers_of(now.tables));
        missing.ring_changed();
        if (missing.needs_owned()) missing.keep_to(turn, catalogue.owned());
        if (!now.replicator.empty()) member::leave_out_replicator(members.self(), now.replicator);
        // Refreshes the load and the hint count now, because gossip reports them together with the new epoch.
        publish_load();
        // Only a founder of the cluster has been a replica from the beginning.
        const bool is_late = before.epoch().value == 0 && (now.epoch().value > 1 || !changes.state().gaps.empty());
        requests.note_epoch(turn.now.steady, std::exchange(reads_more, false) || is_late);
        coordinator.ring_changed(turn);
    };
    auto change = [this](const ledger::Agreed& before, const ledger::Agreed& now) {
        tables::OwnershipChange out = tables::ownership_change(replicators, catalogue.seat(), before, now);
        newly_missing = out.to_fill;
        reads_more = out.reads_more;
        return out;
    };
    auto check = [this](const ledger::Agreed& now) -> Result<void> {
        std::vector<std::string> named{now.replicator};
        for (const port::FormerRing& former : now.move.former) named.push_back(former.replicator);
        for (const std::string& name : named)
            if (replicators.find(name) == nullptr)
                return fail(Code::unsupported, kit::text("the cluster uses the replicator ", name,
                                                         ", which this node has not loaded, so it cannot apply the new "
                                                         "cluster metadata: install replicator_",
                                                         name, ".so in plugins.directory and restart the node"));
        for (const port::Table& table : now.tables)
            if (catalogue.resolver(table.resolver) == nullptr)
                return fail(Code::unsupported,
                            kit::text("table '", table.name, "' uses the conflict resolver ", table.resolver,
                                      ", which this node has not loaded, so it cannot apply the new cluster metadata: "
                                      "install conflict_resolver_",
                                      table.resolver, ".so in plugins.directory and restart the node"));
        return {};
    };
    // A table whose resolver is not loaded here might be serial, so its Paxos state is kept to be safe.
    auto is_serial = [this](const port::Table& table) {
        return catalogue.resolver(table.resolver) == nullptr || catalogue.is_serial(table);
    };
    consensus::Rules rules = parts.consensus;
    rules.expect = parts.identity.expect;
    rules.joins = parts.identity.joins;
    return consensus::Parts{changes, cluster_view, *parts.random, *parts.log, *parts.meter,      rules,
                            first,   change,       decided,       check,      &list_preparation, is_serial};
}

}  // namespace ashlar::node
