// The permission that each admin call requires, and the description of the call in errors and in the audit log.
#include "port/admin_calls.h"

#include "kit/quoted_name.h"
#include "kit/setting_text.h"

namespace ashlar::port {

std::string table_words(View name) {
    return "table " + kit::quoted_name(name.substr(0, 64));
}

Need CreateTable::need() const {
    const std::string settings = kit::listed(kit::texts_of(kit::table_settings, table));
    return {kit::right::admin, kit::text("create ", table_words(table.name), settings.empty() ? "" : ": ", settings)};
}

Need DropTable::need() const {
    return {kit::right::admin, "drop " + table_words(name)};
}

Need AlterTable::need() const {
    return {kit::right::admin, kit::text("alter ", table_words(name), ": ", kit::listed(settings))};
}

Need RenameTable::need() const {
    return {kit::right::admin,
            kit::text("rename ", table_words(name), " to ", kit::quoted_name(View(new_name).substr(0, 64)))};
}

Need AlterCluster::need() const {
    std::string what = kit::listed(settings);
    for (const auto& [table, texts] : tables)
        what += kit::text(what.empty() ? "" : "; ", table_words(table), ": ", kit::listed(texts));
    return {kit::right::admin, "alter the cluster: " + what};
}

Need AskUnnamed::need() const {
    return {kit::right::status, "view ungranted access"};
}

}  // namespace ashlar::port
