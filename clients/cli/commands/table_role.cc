// The command `table promote` fails over to a mirror's target, and `table demote` makes a table a mirror target again
// (docs/disaster_recovery.md).
#include "arguments/verb.h"
#include "common/signals.h"
#include "mirror/promotion.h"
#include "mirror/remote_table.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "settings/table_facts.h"

namespace ashlar::cli {
namespace {

struct TablePromotion {
    std::string name;
};
struct TableDemotion {
    std::string name;
};

/// The records of the mirrors that write to a table, and the table's state, as read through the client port.
struct MirrorsSeen {
    std::vector<mirror::Record> records;  ///< Excludes records from before an earlier promotion.
    std::vector<std::string> keys;        ///< The keys of all records, including the outdated ones.
    mirror::TableState state;
    bool is_serial = false;
};

Result<MirrorsSeen> look_at_mirrors(Session& session, mirror::RemoteRecords& store, const std::string& name) {
    // Make sure that both ports lead to one cluster. Removing another cluster's mirror records would promote its table.
    if (const TableFacts facts = table_facts(session, name, ring_nodes(session)); !facts.told)
        return failed("the client port (--endpoints) does not respond, or belongs to another cluster than --admin");
    mirror::RemoteTable table(session, name, {});
    auto known = table.greet();
    if (known) known = table.identify();
    const auto reading = known ? table.read({}) : known.failure();
    const auto entries = reading ? store.read() : reading.failure();
    const auto records = entries ? mirror::parse_records(*entries) : entries.failure();
    if (!records) return records.failure();
    MirrorsSeen out{{}, {}, reading->state, table.kind == client::TableKind::serial};
    for (const mirror::Record& record : *records) {
        out.keys.push_back(record.key());
        if (record.target == table.id && !record.is_void(out.state)) out.records.push_back(record);
    }
    return out;
}

Result<kit::TableSettings> current_settings(Session& session, const std::string& name) {
    thrift::DescribeTablesRequest request;
    request.__set_name(name);
    const auto answer = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_tables, request);
    if (!answer) return answer.failure();
    if (!answer->tables.empty()) return settings_of(answer->tables.front());
    Failure missing = failed("table " + escape(name) + " does not exist: see ashlar table list");
    missing.exit = Exit::not_found;
    return missing;
}

/// Waits for mirrors of version 0.11.0 to stop. They notice a promotion only at their next lock renewal.
void outwait_older_mirrors(Session& session, const std::vector<mirror::Record>& records) {
    std::int64_t wait_ms = 0;
    for (const mirror::Record& record : records)
        if (record.generation == 0 && !record.holder.empty()) wait_ms = std::max(wait_ms, record.lease_ms / 5 + 1000);
    if (wait_ms == 0) return;
    session.out.remark("(waiting " + mirror::lag_text(wait_ms * 1000) + " for a mirror of version 0.11.0 to stop)");
    pause_unless_interrupted(wait_ms);
}

/// Replaces the mirrors' records with a promotion note. If that fails, they stay, and a failback uses them instead.
void leave_note(Session& session, mirror::RemoteRecords& store, const MirrorsSeen& seen) {
    if (seen.records.empty()) return;
    const mirror::Record note = mirror::promotion_note(seen.records, seen.state);
    mirror::RemoteRecords notes(session, note.table);
    const auto earlier = notes.read();
    if (!earlier) return;
    const auto stored =
        notes.store(note.key(), note.text(), earlier->empty() ? "" : earlier->front().context, 0, false);
    if (!stored || !*stored) return;
    for (const std::string& key : seen.keys)
        if (!store.remove(key)) break;
}

Exit print_role(Session& session, const thrift::CreateTableResponse& answer, boost::json::object document,
                const std::string& text) {
    if (!session.json) {
        session.out.line(text);
        return print_confirmation(answer.confirmation, session);
    }
    add_confirmation(document, answer.confirmation);
    session.document(document);
    return Exit::ok;
}

Exit run(const TablePromotion& wanted, Session& session) {
    const std::string name = escape(wanted.name);
    // Ignore a permission error here: promoting requires only the permission to alter the table, not to describe it.
    const auto before = current_settings(session, wanted.name);
    if (!before && before.failure().error_code != client::api.ERROR_NOT_AUTHORIZED)
        return session.fail(before.failure());
    mirror::RemoteRecords store(session, wanted.name);
    const auto seen = look_at_mirrors(session, store, wanted.name);
    if (before && !before->mirror_target && !before->promoted && (!seen || seen->records.empty()))
        return session.fail(mirror::needs_operator(
            "table " + name + " at " + session.admin.where().text() +
            " is not a mirror target. Run this command at the cluster that has the copy" +
            (seen ? ""
                  : ". If a mirror of version 0.11.0 writes to this table, its records are needed: " +
                        seen.failure().sentence)));

    auto answer = set_table(session, {wanted.name, {{"promoted", "true"}}});
    if (!answer) return session.fail(answer.failure());
    auto document = json_document();
    document["promoted"] = wanted.name;
    document["lag_ms"] = nullptr;
    std::string text = "promoted " + name;
    if (!seen) {
        session.out.remark("(the recovery point is not known: " + seen.failure().sentence + ")");
    } else if (const auto lag_us = mirror::lag_us_of(seen->records, seen->state)) {
        document["lag_ms"] = (*lag_us + 999) / 1000;
        text += ", which has every write that the source had acknowledged until " +
                utc_time(seen->state.clock_us - *lag_us) + " (" + mirror::lag_text(*lag_us) + " ago)";
    } else if (!before || !before->promoted) {
        session.out.remark("warning: the table was not a complete copy, so keys of any age may be missing");
    }
    if (seen) {
        // The lag that a 0.11.0 mirror reports excludes the lag of any mirrors that feed its source.
        if (std::ranges::any_of(seen->records,
                                [](const mirror::Record& one) { return one.generation == 0 && !one.upstream.empty(); }))
            session.out.remark(
                "warning: the source was itself a mirror's target, so the writes within that mirror's lag are "
                "missing too");
        for (const mirror::Record& record : seen->records) {
            if (record.progress.other_settings.empty()) continue;
            document["other_settings"] = record.progress.other_settings;
            session.out.remark("warning: when the mirror last looked, the table had other settings than its source: " +
                               escape(record.progress.other_settings) + ". Change them with ashlar table alter");
            break;
        }
        leave_note(session, store, *seen);
        outwait_older_mirrors(session, seen->records);
    }
    if (!seen || seen->is_serial) mirror::outwait_last_copies();
    return print_role(session, *answer, std::move(document), text);
}

Exit run(const TableDemotion& wanted, Session& session) {
    // Also clear read-only, which may have been set for the failover and would reject the mirror's writes.
    const auto answer =
        set_table(session, {wanted.name, {{"mirror-target", "true"}, {"promoted", "false"}, {"read-only", "false"}}});
    if (!answer) return session.fail(answer.failure());
    auto document = json_document();
    document["demoted"] = wanted.name;
    return print_role(session, *answer, std::move(document),
                      "demoted " + escape(wanted.name) + ", which now accepts writes only from a mirror");
}

}  // namespace

void add_table_role(Verb& ashlar) {
    Verb& table = ashlar.verb("table");
    Verb& promote = table.verb("promote", "Fail over to a mirror's target: accept clients' writes, refuse all mirrors");
    promote.option("name", &promote.does<TablePromotion>(run).name, "Table name").required().offers(Offers::tables);
    promote.footer = "Run this at the cluster that has the copy. The source and the mirror need not be reachable.";
    Verb& demote = table.verb("demote", "Make a table a mirror target, which accepts writes only from a mirror");
    demote.option("name", &demote.does<TableDemotion>(run).name, "Table name").required().offers(Offers::tables);
    demote.footer = "This changes no data, and ashlar table promote undoes it.";
    promote.timeout_ms = demote.timeout_ms = agreement_ms;
}

}  // namespace ashlar::cli
