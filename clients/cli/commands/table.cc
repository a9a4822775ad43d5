// The commands `table create`, `alter`, `list`, `describe`, `rename` and `drop`, and the command `ring`.
#include <algorithm>
#include <iostream>

#include "arguments/argument_values.h"
#include "arguments/duration.h"
#include "ashlar_constants.h"
#include "mirror/promotion.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "settings/calls.h"
#include "settings/json.h"
#include "settings/options.h"
#include "settings/replica_change.h"
#include "settings/replica_count.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;
using Client = thrift::AshlarAdminClient;

struct RingShow {
    std::string table = "default";
};
struct TableList {};
struct TableShow {
    std::string name;
};
struct TableDrop {
    thrift::DropTableRequest request;
    bool sure = false;
};

/// Lists the non-default settings that have no column of their own, named like their options.
std::string other_settings(const thrift::TableDescription& table) {
    std::string out;
    for (auto [name, text] : kit::texts_of(kit::table_settings, settings_of(table), 100)) {
        const auto& row = *kit::setting_named(kit::table_settings, name);
        if (row.use == kit::Use::derived) continue;
        const bool is_switch = row.is_switch();
        std::string words = option_of_setting(name).substr(2);
        std::ranges::replace(words, '-', ' ');
        out += (out.empty() ? "" : ", ") + (!is_switch ? words + " " + text : text == "true" ? words : "no " + words);
    }
    return out.empty() ? "-" : escape(out);
}

json::object json_table(const thrift::TableDescription& table) {
    json::object out = {{"name", table.name}, {"id", table.id}};
    const kit::TableSettings settings = settings_of(table);
    for (const auto& row : kit::table_settings)
        if (row.use != kit::Use::derived) add_setting(out, row, settings);
    if (table.per_datacentre.empty()) out.erase("per_datacentre");
    if (table.__isset.keys_here) out["keys_here"] = table.keys_here;
    if (table.__isset.bytes_here) out["bytes_here"] = table.bytes_here;
    if (table.__isset.used_bytes) out["used_bytes"] = table.used_bytes;
    return out;
}

/// Adds the total number of replicas that a key should have, and the number that the ring can place.
json::object json_table(const thrift::TableDescription& table, const std::optional<RingNodes>& nodes) {
    json::object out = json_table(table);
    if (!nodes) return out;
    std::int32_t wanted = 0, there = 0;
    for (const Copies& some : copies_of(table, nodes)) {
        wanted += some.wanted;
        there += some.there;
    }
    out["copies_wanted"] = wanted;
    out["copies_there"] = there;
    return out;
}

/// Prints a line for each table that has a quota.
void print_usage(const std::vector<thrift::TableDescription>& tables, Session& session) {
    for (const auto& table : tables) {
        const auto quota = static_cast<double>(settings_of(table).quota_bytes);
        if (quota == 0) continue;
        if (!table.__isset.used_bytes) {
            session.out.line(escape(table.name) + " has a quota of " + byte_size(quota) +
                             " and is still being measured");
            continue;
        }
        const auto used = static_cast<double>(table.used_bytes);
        session.out.line(kit::text(
            escape(table.name), " uses ", byte_size(used), " of its quota of ", byte_size(quota), " (",
            static_cast<std::uint64_t>(std::min(used * 100 / quota, 1e18)), "%)",
            used >= quota && !settings_of(table).mirror_target ? ", so writes that add data are rejected" : ""));
    }
}

void print_tables(const std::vector<thrift::TableDescription>& tables, const std::optional<RingNodes>& nodes,
                  Session& session) {
    Grid grid({"TABLE", "ID", "REPLICAS", "READ", "WRITE", "RESOLVER", "ENGINE", "TTL", "SETTINGS", "LOCAL KEYS",
               "LOCAL SIZE"});
    for (const auto& table : tables) {
        grid.add({escape(table.name), std::to_string(table.id), text_of(copies_of(table, nodes)),
                  level_name(table.read_level, table.read_replicas),
                  level_name(table.write_level, table.write_replicas), escape(table.resolver), escape(table.engine),
                  table.ttl_s == 0 ? "-" : kit::written_seconds(table.ttl_s), other_settings(table),
                  table.__isset.keys_here ? "about " + grouped(table.keys_here) : "-",
                  table.__isset.bytes_here ? "about " + byte_size(static_cast<double>(table.bytes_here)) : "-"});
    }
    grid.print(session.out);
    if (std::any_of(tables.begin(), tables.end(), [](const auto& table) { return table.__isset.keys_here; }))
        session.out.remark("(the engine and the estimates of local keys and size are those of the node at " +
                           session.admin.where().text() + ")");
}

Exit show(const thrift::TableDescription& table, Session& session, const thrift::Confirmation& confirmation = {}) {
    const auto nodes = nodes_of(session);
    if (session.json) {
        auto document = json_document();
        for (auto& member : json_table(table, nodes)) document[member.key()] = member.value();
        add_confirmation(document, confirmation);
        session.document(document);
    } else {
        print_tables({table}, nodes, session);
        print_confirmation(confirmation, session);
    }
    return Exit::ok;
}

void print_json(const thrift::OwnershipResponse& ring, Session& session) {
    auto document = json_document();
    document["epoch"] = ring.epoch;
    document["partitioner"] = ring.partitioner;
    document["partitions"] = ring.partitions;
    document["table"] = json_table(ring.table);
    json::array nodes;
    for (const auto& share : ring.shares) {
        nodes.push_back({{"node", share.node},
                         {"name", share.name},
                         {"address", share.address},
                         {"datacentre", share.datacentre},
                         {"rack", share.rack},
                         {"capacity", share.capacity},
                         {"partitions", share.partitions},
                         {"claimed_ppm", share.claimed_ppm},
                         {"held_ppm", share.held_ppm}});
    }
    document["nodes"] = std::move(nodes);
    session.document(document);
}

/// Asks for confirmation, but only on a terminal. A script must pass --yes.
bool agreed(const std::string& name, Session& session) {
    if (!session.out.error_to_terminal()) return false;
    session.out.remark("This permanently deletes table " + escape(name) +
                       " and all its data. Type its name to confirm:");
    std::string typed;
    std::getline(std::cin, typed);
    return typed == name;
}

Exit run(const TableChange& change, Session& session) {
    auto answer = set_table_checking_replicas(session, change);
    if (!answer) return session.fail(answer.failure());
    const bool sets_role = change.settings.contains("promoted") || change.settings.contains("mirror-target");
    if (sets_role && !change.create && !settings_of(answer->table).mirror_target) mirror::outwait_last_copies();
    return show(answer->table, session, answer->confirmation);
}

Exit run(const TableList&, Session& session) {
    auto answer = session.admin.ask(Repeat::elsewhere, &Client::describe_tables);
    if (!answer) return session.fail(answer.failure());
    const auto nodes = nodes_of(session);
    if (!session.json) {
        print_tables(answer->tables, nodes, session);
        print_usage(answer->tables, session);
        return Exit::ok;
    }
    auto document = json_document();
    json::array tables;
    for (const auto& table : answer->tables) tables.push_back(json_table(table, nodes));
    document["tables"] = std::move(tables);
    session.document(document);
    return Exit::ok;
}

Exit run(const TableShow& wanted, Session& session) {
    thrift::DescribeTablesRequest request;
    request.__set_name(wanted.name);
    auto answer = session.admin.ask(Repeat::elsewhere, &Client::describe_tables, request);
    if (!answer) return session.fail(answer.failure());
    if (!answer->tables.empty()) {
        const Exit shown = show(answer->tables.front(), session);
        if (!session.json) print_usage(answer->tables, session);
        return shown;
    }
    Failure missing = failed("table " + wanted.name + " does not exist: see ashlar table list");
    missing.exit = Exit::not_found;
    return session.fail(missing);
}

Exit run(const RingShow& wanted, Session& session) {
    thrift::OwnershipRequest request;
    request.table = wanted.table;
    auto ring = session.admin.ask(Repeat::elsewhere, &Client::ownership, request);
    if (!ring) return session.fail(ring.failure());
    std::sort(ring->shares.begin(), ring->shares.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
    if (session.json) {
        print_json(*ring, session);
        return Exit::ok;
    }
    session.out.line("ring epoch " + std::to_string(ring->epoch) + ", " + std::to_string(ring->partitions) +
                     " partitions (" + escape(ring->partitioner) + "); table " + escape(ring->table.name) +
                     ", replicas " + text_of(copies_of(ring->table, {})));
    session.out.line("");
    Grid grid({"NAME", "NODE", "ADDRESS", "DATACENTRE", "RACK", "CAPACITY", "PARTITIONS", "OWNS", "STORES"});
    for (const auto& share : ring->shares)
        grid.add({escape(share.name), escape(share.node), escape(share.address), escape(share.datacentre),
                  escape(share.rack), std::to_string(share.capacity), std::to_string(share.partitions),
                  percent(share.claimed_ppm), percent(share.held_ppm)});
    grid.print(session.out);
    return Exit::ok;
}

Exit run(const thrift::RenameTableRequest& request, Session& session) {
    auto answer = session.admin.ask(Repeat::never, &Client::rename_table, request);
    if (!answer) return session.fail(answer.failure());
    if (session.json) return show(answer->table, session, answer->confirmation);
    if (!request.move_existing_to.empty())
        session.out.line("renamed " + escape(request.new_name) + " to " + escape(request.move_existing_to));
    session.out.line("renamed " + escape(request.name) + " to " + escape(request.new_name));
    return print_confirmation(answer->confirmation, session);
}

Exit run(const TableDrop& drop, Session& session) {
    const std::string& name = drop.request.name;
    if (!drop.sure && !agreed(name, session)) {
        return session.fail(misused("the table was not dropped: pass --yes, or type the table's name at the prompt"));
    }
    auto answer = session.admin.ask(Repeat::never, &Client::drop_table, drop.request);
    if (!answer) return session.fail(answer.failure());
    if (session.json) {
        auto document = json_document();
        document["dropped"] = name;
        document["id"] = answer->id;
        session.document(document);
    } else {
        session.out.line("dropped " + escape(name) + " (id " + std::to_string(answer->id) + ")");
    }
    return Exit::ok;
}

}  // namespace

void add_table(Verb& ashlar) {
    Verb& ring = ashlar.verb("ring", "Show how a table is distributed across the nodes");
    ring.table(ring.does<RingShow>(run).table);
    ring.footer =
        "OWNS is the share of the keys for which a node is the first replica; STORES counts all its replicas.\n"
        "To find the replicas of one key, run ashlar key explain KEY.";

    Verb& table = ashlar.verb("table", "Create, list, alter, rename, promote and drop tables");
    table.verb("list", "List all tables and their settings").does<TableList>(run);

    Verb& describe = table.verb("describe", "Show the settings of one table, and how much of its quota it uses");
    auto& shown = describe.does<TableShow>(run);
    describe.option("name", &shown.name, "Table name").required().offers(Offers::tables);
    describe.check([&shown](const Common&) -> std::optional<Failure> {
        if (shown.name.empty()) return misused("table describe requires a table name, but the name is empty");
        return std::nullopt;
    });

    Verb& drop = table.verb("drop", "Drop a table and all its data");
    auto& dropped = drop.does<TableDrop>(run);
    drop.option("name", &dropped.request.name, "Table name").required().offers(Offers::tables);
    drop.option("--yes", &dropped.sure, "Do not ask for confirmation");
    drop.check([&dropped](const Common& common) {
        dropped.request.__set_timeout_ms(static_cast<std::int32_t>(common.admin.timeout_ms));
        return std::nullopt;
    });

    Verb& rename = table.verb("rename", "Rename a table, or let it take the name of another one");
    auto& renamed = rename.does<thrift::RenameTableRequest>(run);
    rename.option("name", &renamed.name, "Table name").required().offers(Offers::tables);
    rename.option("new-name", &renamed.new_name, "New name: up to 48 characters from a-z, 0-9, _ and -").required();
    rename
        .option("--move-existing-to", &renamed.move_existing_to,
                "In the same step, give this name to the table that has the new name now")
        .called("NAME");
    rename.option("--force", &renamed.force,
                  "Take the name of a table with different permissions or deletion protection");
    rename.check([&renamed](const Common& common) {
        renamed.__isset.move_existing_to = !renamed.move_existing_to.empty();
        renamed.__set_timeout_ms(static_cast<std::int32_t>(std::min<std::int64_t>(common.admin.timeout_ms, 60'000)));
        return std::nullopt;
    });

    Verb& alter = table.verb("alter", "Change a table's replication, consistency levels or other settings");
    auto& altered = alter.does<TableChange>(run);
    alter.option("name", &altered.name, "Table name").required().offers(Offers::tables);
    setting_options(alter, kit::table_settings, Sets::of_existing_one, altered.settings);
    alter.option("--force", &altered.force,
                 "Apply the change even if it would lock out active users, or the clients of a data centre");

    Verb& create = table.verb("create", "Create a table");
    auto& made = create.does<TableChange>(run);
    made.create = true;
    create.option("name", &made.name, "Table name: up to 48 characters from a-z, 0-9, _ and -").required();
    setting_options(create, kit::table_settings, Sets::of_new_one, made.settings);
    drop.timeout_ms = rename.timeout_ms = alter.timeout_ms = create.timeout_ms = agreement_ms;
}

}  // namespace ashlar::cli
