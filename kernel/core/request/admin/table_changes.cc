#include "request/admin/table_changes.h"

#include <algorithm>
#include <set>

#include "kit/replica_counts.h"
#include "kit/setting_text.h"
#include "request/admin/mirror_role.h"
#include "request/admin/table_rename.h"
#include "ring/table_rules.h"

namespace ashlar::request {
namespace {

auto position_of(std::vector<port::Table>& tables, const std::string& name) {
    return std::lower_bound(tables.begin(), tables.end(), name,
                            [](const port::Table& table, const std::string& wanted) { return table.name < wanted; });
}

Result<void> add_table(const tables::Catalogue& catalogue, ledger::Agreed& state, port::Table& table) {
    auto at = position_of(state.tables, table.name);
    if (at != state.tables.end() && at->name == table.name) {
        return fail(Code::conflict, kit::text("table '", table.name, "' already exists"));
    }
    if (state.tables.size() >= ring::tables_max) {
        return fail(Code::invalid_request, kit::text("the cluster already has ", state.tables.size(),
                                                     " tables, and the limit is ", ring::tables_max));
    }
    if (auto settled = update_mirror_role({}, state.epoch(), table); !settled) return settled;
    table.id = TableId{++state.last_table};
    // The first serial table sets `owned_since`, so that members too old for this field make the creation fail.
    if (catalogue.is_serial(table) && !catalogue.has_serial_table(state))
        state.owned_since = Epoch{state.epoch().value + 1};
    state.tables.insert(at, table);
    return {};
}

Result<void> remove_table(ledger::Agreed& state, port::Table& table) {
    auto at = position_of(state.tables, table.name);
    if (at == state.tables.end() || at->name != table.name) {
        return fail(Code::not_found, kit::text("there is no table '", table.name, "'"));
    }
    if (at->deletion_protection)
        return fail(
            Code::invalid_request,
            kit::text("table '", table.name,
                      "' has deletion protection and was not dropped. To drop it, first run: ashlar table alter ",
                      table.name, " --no-deletion-protection"));
    table = *at;
    state.tables.erase(at);
    return {};
}

/// Copies from `model` the settings that still have the placeholders of kit::unsaid_table().
void fill_in_defaults(kit::TableSettings& table, const kit::TableSettings& model) {
    if (table.replication.per_datacentre.empty() && table.replication.replicas == 0)
        table.replication = model.replication;
    if (table.read.level == Level::table_default) table.read = model.read;
    if (table.write.level == Level::table_default) table.write = model.write;
}

/// Rejects a default TTL for a table of CRDTs, because CRDTs never expire.
Result<void> check_ttl(const tables::Catalogue& catalogue, const port::Table& table) {
    const tables::LoadedResolver* resolver = catalogue.resolver(table.resolver);
    if (table.ttl.us == 0 || resolver == nullptr || !resolver->has_operations()) return {};
    return fail(Code::invalid_request,
                kit::text("a table with the resolver ", table.resolver,
                          " cannot have a TTL, because CRDTs never expire. For counters that expire, create a table "
                          "with --resolver serial"));
}

/// Adds a warning if a single failure can take down a majority of a serial table's replicas.
void warn_of_fragile_majority(const port::Table& table, const Ring& ring, std::vector<std::string>& notes) {
    std::set<View> datacentres;
    std::size_t owners = 0;
    for (const auto& [datacentre, replicas] : table.replication.per_datacentre) {
        if (replicas != 0) datacentres.insert(datacentre);
        owners += replicas;
    }
    if (table.replication.per_datacentre.empty()) {
        for (const Member& member : ring.members) datacentres.insert(member.datacentre);
        owners = std::min<std::size_t>(table.replication.replicas, ring.members.size());
    }
    if (datacentres.size() == 2)
        notes.push_back(kit::text("'", table.name,
                                  "' needs a majority of its replicas, which are in two data centres, so the failure "
                                  "of one can make it unavailable. Use three data centres, or one (--replicas ",
                                  *datacentres.begin(), "=3)"));
    else if (owners == 2)
        notes.push_back(kit::text("'", table.name,
                                  "' needs both replicas of a key, so it is unavailable while either is down: three "
                                  "replicas tolerate one failure"));
}

}  // namespace

Result<port::Table> TableChanges::complete(const port::Table& asked) const {
    port::Table table = asked;
    const tables::ServedTable* model = catalogue_.find("default");
    if (table.resolver.empty()) table.resolver = defaults_.resolver;
    table.engine = defaults_.engine;  // Only earlier releases read this field.
    const bool is_serial = catalogue_.is_serial(table);
    if (is_serial) {
        for (Consistency* level : {&table.read, &table.write})
            if (level->level == Level::table_default) *level = Consistency{Level::quorum, 0};
        if (!engine_is_persistent_)
            return fail(
                Code::invalid_request,
                kit::text("a serial table needs a durable storage engine, but this node uses ", defaults_.engine));
    }
    fill_in_defaults(table, model != nullptr ? *model->table : defaults_);
    auto stored = kit::without_zero_counts(table.replication);
    if (!stored) return stored.error();
    table.replication = std::move(*stored);
    if (auto good = ring::check_table(table, is_serial); !good) return good.error();
    if (const ring::Separator separator = ring::separator_of(table.group_by)) {
        if (catalogue_.keeps_order())
            return fail(Code::invalid_request,
                        "group-by cannot be used with this cluster's partitioner, which keeps all keys in order. Omit "
                        "it: a prefix scan already reads only the matching keys");
        table.group_by = ring::text_of(*separator);
    }
    if (catalogue_.resolver(table.resolver) == nullptr) {
        return fail(Code::invalid_request, kit::text("conflict resolver '", table.resolver,
                                                     "' is not loaded; install it in plugins.directory"));
    }
    if (auto good = check_ttl(catalogue_, table); !good) return good.error();
    if (auto good = catalogue_.replicator().check(table.replication); !good) return good.error();
    if (auto good = check_against_ring(table); !good) return good.error();
    return table;
}

/// Rejects a table whose replication or consistency levels the current ring cannot satisfy.
Result<void> TableChanges::check_against_ring(const port::Table& table) const {
    const auto& members = catalogue_.ring()->members;
    if (members.empty()) return {};
    for (const auto& [datacentre, replicas] : table.replication.per_datacentre) {
        if (std::any_of(members.begin(), members.end(),
                        [&, name = View(datacentre)](const Member& member) { return member.datacentre == name; }))
            continue;
        return fail(Code::invalid_request, kit::text("the cluster has no node in data centre '", datacentre,
                                                     "'; `ashlar status` shows each node's data centre"));
    }
    for (const Consistency& level : {table.read, table.write}) {
        const auto needs =
            catalogue_.replicator().needs(level, *catalogue_.ring(), table.replication, catalogue_.seat().datacentre);
        if (!needs) return needs.error();
    }
    return {};
}

/// Builds the answer to a table change, with this node's storage engine instead of the one stored in the table.
port::TableChanged TableChanges::changed(port::Table table, port::Confirmation confirmation) const {
    table.engine = defaults_.engine;
    return {std::move(table), std::move(confirmation)};
}

void TableChanges::create(const port::Turn& turn, const port::AdminRequest& request, const port::CreateTable& call) {
    auto completed = complete(call.table);
    if (!completed) return port::refuse(turn, request.ticket, completed.error());
    const auto table = std::make_shared<port::Table>(std::move(*completed));
    const auto edit = [this, table](ledger::Agreed& state) -> Result<void> {
        if (auto placed = catalogue_.check_placed(state, table->replication); !placed) return placed;
        return add_table(catalogue_, state, *table);
    };
    const auto done = [this, table, ticket = request.ticket, engine = call.table.engine](const port::Turn& later,
                                                                                         port::Confirmation known) {
        log_.write_fields(LogLevel::info, kit::text("table '", table->name, "' created, id ", table->id.value),
                          {{"table", table->name}});
        const ledger::Agreed& state = changes_.state().agreed;
        if (access::is_closed(state, table.get()) && table->readers.empty() && table->writers.empty() &&
            state.settings.readers.empty() && state.settings.writers.empty())
            known.notes.push_back(kit::text("no user has access to '", table->name,
                                            "' yet. To grant it: ashlar table grant ", table->name,
                                            " USER read,write"));
        if (catalogue_.is_serial(*table)) warn_of_fragile_majority(*table, *catalogue_.ring(), known.notes);
        if (!engine.empty() && engine != defaults_.engine)
            known.notes.push_back(
                kit::text("the table's engine setting was ignored: each node stores all tables in its own storage "
                          "engine, which is ",
                          defaults_.engine, " on this node"));
        later.effects.answer(ticket, changed(*table, std::move(known)));
    };
    // Setting only `group_by` cannot deny access, so it does not require the survey that permission changes need.
    kit::TableSettings rights = *table;
    rights.group_by.clear();
    if (kit::newest_setting(kit::table_settings, rights) > kit::last_with_fields)
        return settings_.change_rights(turn, request, false, edit, done);
    settings_.change(turn, request, edit, done);
}

Result<void> TableChanges::apply(const port::AlterTable& call, ledger::Agreed& state, port::Table& altered,
                                 std::vector<std::string>& notes) const {
    notes.clear();  // The edit runs again if another change is agreed first.
    const auto table = position_of(state.tables, call.name);
    if (table == state.tables.end() || table->name != call.name)
        return fail(Code::not_found, kit::text("there is no table '", View(call.name).substr(0, 64), "'"));
    altered = *table;
    if (auto applied = kit::apply_texts(kit::table_settings, call.settings, altered); !applied) return applied;
    if (auto settled = update_mirror_role(*table, state.epoch(), altered); !settled) return settled;
    fill_in_defaults(altered, *table);
    const Replication asked = altered.replication;
    auto stored = kit::without_zero_counts(asked);
    if (!stored) return stored.error();
    altered.replication = std::move(*stored);
    if (auto good = ring::check_table(altered, catalogue_.is_serial(altered)); !good) return good;
    // A CRDT table that an earlier release created with a TTL can still be altered in other ways.
    if (altered.ttl != table->ttl)
        if (auto good = check_ttl(catalogue_, altered); !good) return good;
    const Replicator& replicator = catalogue_.replicators().of(state.replicator);
    if (auto good = replicator.check(altered.replication); !good) return good;
    if (auto good = ring::check_none_omitted(state.ring, *table, asked); !good) return good;
    if (auto good = ring::check_levels(replicator, state.ring, *table, altered, call.anyway); !good) return good;
    const Replication before = table->replication;
    *table = altered;
    if (before == altered.replication) return {};
    notes = ring::replication_notes(replicator, state.ring, before, altered.replication);
    table->replication = before;
    return move_replicas_(state, altered.id, altered.replication);
}

void TableChanges::alter(const port::Turn& turn, const port::AdminRequest& request, const port::AlterTable& call) {
    bool is_later = false;
    for (const auto& [name, text] : call.settings) {
        const auto* row = kit::setting_named(kit::table_settings, name);
        if (row != nullptr && row->is_fixed())
            return port::refuse(
                turn, request.ticket,
                fail(Code::invalid_request, kit::text(name, " cannot be changed after a table has been created")));
        is_later = is_later || (row != nullptr && row->since > kit::last_with_fields);
    }
    const auto table = std::make_shared<port::Table>();
    const auto notes = std::make_shared<std::vector<std::string>>();
    const auto edit = [this, call, table, notes](ledger::Agreed& state) { return apply(call, state, *table, *notes); };
    const auto done = [this, table, notes, ticket = request.ticket](const port::Turn& later, port::Confirmation known) {
        known.notes.insert(known.notes.end(), notes->begin(), notes->end());
        later.effects.answer(ticket, changed(*table, std::move(known)));
    };
    if (is_later) return settings_.change_rights(turn, request, call.anyway, edit, done);
    settings_.change(turn, request, edit, done);
}

void TableChanges::rename(const port::Turn& turn, const port::AdminRequest& request, const port::RenameTable& call) {
    const auto table = std::make_shared<port::Table>();
    const auto edit = [call, table](ledger::Agreed& state) { return rename_table(call, state, *table); };
    const auto done = [this, call, table, ticket = request.ticket](const port::Turn& later, port::Confirmation known) {
        log_.write_fields(LogLevel::info,
                          kit::text("table '", call.name, "' renamed to '", table->name, "', id ", table->id.value),
                          {{"table", table->name}});
        if (call.name == "default")
            known.notes.emplace_back("commands that name no table will fail until a table is called 'default' again");
        later.effects.answer(ticket, changed(*table, std::move(known)));
    };
    // Waits for the members to confirm the rename, so that the operator knows when every node uses the new names.
    settings_.change_rights(turn, request, false, edit, done);
}

void TableChanges::drop(const port::Turn& turn, const port::AdminRequest& request, const port::DropTable& call) {
    const auto table = std::make_shared<port::Table>();
    table->name = call.name;
    settings_.change(
        turn, request, [table](ledger::Agreed& state) { return remove_table(state, *table); },
        [this, table, ticket = request.ticket](const port::Turn& later, const port::Confirmation&) {
            log_.write_fields(LogLevel::info, kit::text("table '", table->name, "' dropped, id ", table->id.value),
                              {{"table", table->name}});
            later.effects.answer(ticket, port::TableChanged{*table});
        });
}

void TableChanges::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    catalogue_.replace(now);
    for (const port::Table& table : ledger::gone(before, now)) retire(turn, table.id);
}

void TableChanges::resume(const port::Turn& turn) {
    for (const port::Table& table : changes_.state().dropped) retire(turn, table.id);
}

void TableChanges::retire(const port::Turn& turn, TableId table) {
    Retirement all;
    all.table = table;
    all.whole = true;
    if (auto retired = engine_.retire(all); !retired) {
        // The table stays in the node metadata's `dropped` list, so the next start tries again.
        log_.write(LogLevel::warn, kit::text("cannot yet delete the data of dropped table ", table.value, ": ",
                                             retired.error().detail));
        return;
    }
    syncs_.after_all([this, table](const port::Turn& later) {
        changes_.ask(
            later,
            [table](ledger::State& state) {
                auto gone = [table](const port::Table& dropped) { return dropped.id == table; };
                state.dropped.erase(std::remove_if(state.dropped.begin(), state.dropped.end(), gone),
                                    state.dropped.end());
                return Result<void>{};
            },
            [](const port::Turn&, const Result<void>&) {});
    });
}

}  // namespace ashlar::request
