// The verbs for operators.
#include <memory>

#include "arguments/grammar.h"

namespace ashlar::cli {
namespace {

/// For the members to agree on a table.
constexpr std::int64_t agree_ms = 10'000;

}  // namespace

void Grammar::add_ring() {
    auto typed = std::make_shared<RingShow>();
    auto* sub = verb(app_, "ring", "Share of a table that each node owns",
                     [typed]() -> Result<Command> { return Command(*typed); });
    typed->table = "default";
    auto* table = sub->add_option("-t,--table", typed->table, "Table")->envname("ASHLAR_TABLE")->capture_default_str();
    offers_[table] = Offers::tables;
    sub->footer("For one key: ashlar key explain KEY.");
}

void Grammar::table_settings(CLI::App* sub, TypedTable& typed) {
    either_option(sub, "owners-only", typed.owners_only, "Only owners count for its requests, not stand-ins");
    either_option(sub, "blind-puts", typed.blind_puts, "Take puts that say neither a context nor overwrite");
}

void Grammar::add_table() {
    CLI::App* table = app_.add_subcommand("table", "Tables");
    table->require_subcommand(1)->fallthrough();
    verb(*table, "list", "All tables", []() -> Result<Command> { return Command(TableList{}); });
    auto shown = std::make_shared<TableShow>();
    auto* show = verb(*table, "describe", "One table", [shown]() -> Result<Command> {
        if (shown->name.empty()) return misused("table describe needs the name of a table, and it is empty");
        return Command(*shown);
    });
    offers_[show->add_option("name", shown->name, "Table")->required()] = Offers::tables;
    auto dropped = std::make_shared<TableDrop>();
    auto* drop = verb(*table, "drop", "Drop a table with all its entries", [this, dropped]() -> Result<Command> {
        dropped->request.__set_timeout_ms(deadline_ms(agree_ms));
        return Command(*dropped);
    });
    offers_[drop->add_option("name", dropped->request.name, "Table")->required()] = Offers::tables;
    drop->add_flag("--yes", dropped->sure, "Do not ask");

    auto changed = std::make_shared<TypedTable>();
    auto* alter =
        verb(*table, "alter", "Change replicas, levels and other settings", [this, changed]() -> Result<Command> {
            TableAlter out;
            if (auto bad = finish_table(*changed, out.request)) return *bad;
            out.request.__set_timeout_ms(deadline_ms(agree_ms));
            return Command(out);
        });
    alter->add_option("name", changed->name, "Table")->required();
    alter->add_option("--replicas", changed->replicas, "Number, or per data centre; the data begins to move");
    alter->add_option("--ttl", changed->ttl, "Of values that are written from now on; 0: they never expire");
    alter->add_option("--read", changed->read, "Default level of reads");
    alter->add_option("--write", changed->write, "Default level of writes");
    table_settings(alter, *changed);

    auto typed = std::make_shared<TypedTable>();
    auto* create = verb(*table, "create", "Create a table", [this, typed]() -> Result<Command> {
        TableCreate out;
        if (auto bad = finish_table(*typed, out.request)) return *bad;
        out.request.__set_timeout_ms(deadline_ms(agree_ms));
        return Command(out);
    });
    create->add_option("name", typed->name, "a-z 0-9 _ -, at most 48")->required();
    create->add_option("--replicas", typed->replicas, "Number, or per data centre: east=3,west=2");
    create->add_option("--resolver", typed->resolver, "Conflict resolver (default: the node's)");
    create->add_option("--engine", typed->engine, "Storage engine (default: the node's)");
    create->add_option("--ttl", typed->ttl, "Values expire after this time: 30s, 1h30m, 7d (a bare number: seconds)");
    create->add_option("--read", typed->read, "Default level of reads: a name or a number");
    create->add_option("--write", typed->write, "Default level of writes: a name (also any) or a number");
    table_settings(create, *typed);
}

}  // namespace ashlar::cli
