#include "backup/restored_table.h"

#include "ashlar/conflict_resolver.h"
#include "connection/requests.h"

namespace ashlar::cli::backup {
namespace {

Import import_into(const std::string& name) {
    Import out;
    out.table = name;
    out.create_table = true;
    return out;
}

}  // namespace

RestoredTable::RestoredTable(Session& session, const BackupTable& table, const std::string& into,
                             const thrift::RequestOptions& options)
    : from(table),
      name(into),
      habits{into, options, {}, 0},
      restorer(session, habits),
      session_(session),
      wanted_(import_into(into)),
      target_(session, wanted_) {}

Result<Done> RestoredTable::look() {
    if (auto looked = target_.look(); !looked) return looked;
    habits.entry_bytes_max = target_.entry_bytes_max();
    habits.accept_merged_values(target_.merged_bytes_max());
    exists = target_.place().table_id.has_value();
    if (!target_.facts().told) return failed("cannot look up the table: " + target_.facts().why_not);
    const std::string& resolver = exists ? target_.facts().table->resolver : from.resolver;
    is_serial = target_.facts().resolver_has(resolver, ordered_by_leader);
    // Keep the original write times only if the table resolves conflicts by causal context alone. If the resolver
    // compared times, a restored value with its old time could lose against the value that it should overwrite. A
    // serial table needs the time to recognise a restored value, whose retries it must not apply again.
    const auto capabilities = target_.facts().capabilities_of(resolver);
    habits.keeps_times =
        is_serial || (capabilities && (*capabilities & (merges_blind_writes | applies_operations)) == 0);
    if (!exists) return Done{};
    client::Pages pages(name, {}, {.limit = 1});
    return each_page(session_, pages, [&](const thrift::ScanResponse& page) {
        has_entries = has_entries || !page.entries.empty();
        return !has_entries;
    });
}

Result<Done> RestoredTable::create() {
    if (!exists) {
        boost::json::object settings = from.settings;
        settings.erase("quota_bytes");  // The quota is set after the keys have been restored.
        if (auto prepared = target_.prepare(boost::json::serialize(settings)); !prepared) return prepared;
    }
    restorer.know(target_.merges());
    return Done{};
}

}  // namespace ashlar::cli::backup
