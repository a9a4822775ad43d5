#include "follow/mirror_setup.h"

#include "client/pages.h"
#include "connection/requests.h"
#include "follow/mirror_lock.h"
#include "output/byte_text.h"
#include "settings/table_facts.h"

namespace ashlar::cli::follow {
namespace {

/// Returns false if the table does not exist.
Result<bool> identify_if_present(MirrorTable& table) {
    const auto identified = table.identify();
    if (identified || identified.failure().error_code == client::api.ERROR_NOT_FOUND)
        return static_cast<bool>(identified);
    return identified.failure();
}

Failure cannot_create(const MirrorTable& table, const std::string& why, const std::string& options) {
    Failure out = failed("table " + escape(table.name) + " does not exist and could not be created: " + why +
                         ". Create it with `ashlar table create " + escape(table.name) + options + "`");
    out.exit = Exit::not_found;
    return table.at_side(out);
}

Result<Done> create_at_target(MirrorTable& table, const TableChange& change, const std::string& options) {
    Session& session = table.session;
    if (session.admin_route.endpoints.empty())
        return cannot_create(table, "the target's admin port is not known (--into-admin)", options);
    // This also proves that the admin port belongs to the same cluster as the client port.
    const TableFacts facts = table_facts(session, table.name, ring_nodes(session));
    if (!facts.told) return cannot_create(table, facts.why_not, options);
    if (!facts.table) {
        const auto made = set_table(session, change);
        // The mirror of another share may have created the table in the meantime.
        if (!made && made.failure().error_code != client::api.ERROR_CONFLICT)
            return cannot_create(table, made.failure().sentence, options);
        if (made) session.out.remark("created table " + escape(table.name) + " at the target");
    }
    // The node at the client port may learn of the table a moment later.
    for (Backoff backoff = interruptible_backoff();;) {
        auto identified = table.identify();
        if (identified || identified.failure().error_code != client::api.ERROR_NOT_FOUND || !backoff.wait())
            return identified;
    }
}

Result<Done> create_like_source(MirrorTables& tables) {
    Session& source = tables.source.session;
    const TableFacts facts = table_facts(source, tables.source.name, ring_nodes(source));
    if (!facts.table) return cannot_create(tables.target, "the source's settings are not known: " + facts.why_not, "");
    const auto change = request_from(json_settings(*facts.table), tables.target.name);
    if (!change) return change.failure();
    return create_at_target(tables.target, *change, " --resolver " + facts.table->resolver);
}

Result<bool> has_keys(MirrorTable& table) {
    client::Pages pages(table.name, {}, {.limit = 1, .keys_only = true});
    pages.request.__set_options(table.options);
    bool is_empty = true;
    const auto scanned = table.persist([&] {
        return each_page(table.session, pages, [&](const auto& page) { return is_empty = page.entries.empty(); });
    });
    if (!scanned) return scanned.failure();
    return !is_empty;
}

/// A source without a feed should be reported before anything is created at the target.
Result<Done> check_feed(MirrorTable& source) {
    thrift::ChangesRequest request;
    request.__set_table(source.name);
    request.__set_options(source.options);
    request.__set_from_now(true);
    return source.persist([&] {
        const auto page = source.session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::changes, request);
        return page ? Result<Done>(Done{}) : page.failure();
    });
}

}  // namespace

Result<std::vector<std::string>> check_upstream(MirrorTables& tables) {
    std::vector<std::string> upstream;
    if (tables.source_records.id.empty()) return upstream;
    const auto records = read_records(tables.source_records, "");
    if (!records) return records.failure();
    for (const MirrorRecord& record : *records) {
        if (record.target != tables.source.id) continue;
        upstream = record.upstream;
        upstream.push_back(record.source);
        if (std::ranges::find(upstream, tables.target.id) != upstream.end())
            return failed(
                "the source is itself a mirror of the target, and a mirror works in one direction only. To "
                "reverse it after a failover, stop the other mirror and run " +
                forget_command(record.table) + " at the source");
    }
    return upstream;
}

Result<MirrorRecord> set_up_mirror(const Options& wanted, MirrorTables& tables) {
    if (wanted.into_table == records_table)
        return misused(std::string("table ") + records_table + " cannot be a mirror");
    if (auto identified = tables.source.identify(); !identified) return identified.failure();
    if (auto has_feed = check_feed(tables.source); !has_feed) return has_feed.failure();
    const auto has_target = identify_if_present(tables.target);
    if (!has_target) return has_target.failure();
    if (tables.target.id == tables.source.id)
        return failed(
            "the source and the target are the same table: give another cluster with --into, or another table "
            "with --into-table");

    if (const auto found = identify_if_present(tables.source_records); !found) {
        if (found.failure().error_code != client::api.ERROR_NOT_AUTHORIZED) return found.failure();
        tables.source.session.out.remark(
            "(cannot check whether the source is itself a mirror of the target, without "
            "the read permission for its table " +
            tables.source_records.name + ")");
    }
    const auto upstream = check_upstream(tables);
    if (!upstream) return upstream.failure();

    // A mirror stores its record before its first key, so the keys are looked for first.
    const auto is_filled = *has_target ? has_keys(tables.target) : false;
    if (!is_filled) return is_filled.failure();
    const auto has_records = identify_if_present(tables.records);
    if (!has_records) return has_records.failure();
    const auto records = *has_records ? read_records(tables.records, wanted.into_table) : std::vector<MirrorRecord>();
    if (!records) return records.failure();
    if (*is_filled && records->empty() && !wanted.force)
        return failed("the target table " + escape(wanted.into_table) +
                      " already has keys, which a mirror would replace or remove: pass --force if that is intended");
    // The mirror of another share may have created the table and its record since the first look.
    if (!*has_target && !records->empty())
        if (const auto found = identify_if_present(tables.target); !found) return found.failure();

    MirrorRecord own;
    own.table = wanted.into_table;
    own.share = wanted.share;
    own.source = tables.source.id;
    own.target = tables.target.id;
    own.upstream = *upstream;
    own.lease_ms = wanted.lease_ms;
    auto done = check_same_link(*records, own);
    if (done && !*has_records)
        done = create_at_target(tables.records, {records_table, {{"resolver", "serial"}}, true}, " --resolver serial");
    if (done && own.target.empty()) done = create_like_source(tables);
    if (!done) return done.failure();
    own.target = tables.target.id;
    return own;
}

}  // namespace ashlar::cli::follow
