#include "request/admin/table_rename.h"

#include <algorithm>

#include "access/rights.h"
#include "kit/joined.h"
#include "kit/quoted_name.h"
#include "kit/text.h"
#include "ring/table_rules.h"

namespace ashlar::request {
namespace {

Result<void> check_new_names(const port::RenameTable& call) {
    const bool moves = !call.move_existing_to.empty();
    if (!ring::table_name_ok(call.new_name) || (moves && !ring::table_name_ok(call.move_existing_to)))
        return fail(Code::invalid_request, kit::text("invalid table name: use 1 to ", ring::table_name_max,
                                                     " characters from a-z, 0-9, _ and -"));
    if (call.name == call.new_name)
        return fail(Code::invalid_request, "the new name of the table is the same as the old one");
    if (moves && (call.move_existing_to == call.name || call.move_existing_to == call.new_name))
        return fail(Code::invalid_request, kit::text("move the existing table to a third name, such as ", call.new_name,
                                                     "-old, so that a retry of this command cannot undo it"));
    return {};
}

/// Fails if the tables differ in permissions or deletion protection, because swapping them would silently change both.
Result<void> check_same_protection(const port::Table& table, const port::Table& existing) {
    std::vector<std::string> different;
    if (table.readers != existing.readers) different.emplace_back("--readers");
    if (table.writers != existing.writers) different.emplace_back("--writers");
    if (table.named_only != existing.named_only) different.emplace_back("--restricted");
    if (table.deletion_protection != existing.deletion_protection) different.emplace_back("--deletion-protection");
    if (different.empty()) return {};
    return fail(Code::conflict,
                kit::text("tables '", table.name, "' and '", existing.name, "' differ in ", kit::joined(different),
                          ", and each table keeps its settings when it is renamed. Make them equal with `ashlar table "
                          "alter ",
                          table.name, "`, or add --force"));
}

Result<void> check_rename(const port::RenameTable& call, const ledger::Agreed& state) {
    if (auto valid = check_new_names(call); !valid) return valid;
    const port::Table* table = access::table_named(state, call.name);
    const port::Table* existing = access::table_named(state, call.new_name);
    if (table == nullptr)
        return fail(Code::not_found,
                    kit::text("there is no table ", kit::quoted_name(View(call.name).substr(0, 64)),
                              existing == nullptr ? ""
                                                  : kit::text(", but '", call.new_name,
                                                              "' exists: an earlier attempt may have renamed it")));
    if (call.move_existing_to.empty()) {
        if (existing != nullptr)
            return fail(Code::conflict, kit::text("table '", call.new_name,
                                                  "' already exists. To take its name, add --move-existing-to ",
                                                  call.new_name, "-old"));
        if (!table->deletion_protection) return {};
        return fail(
            Code::invalid_request,
            kit::text("table '", call.name,
                      "' has deletion protection and was not renamed. To rename it, first run: ashlar table alter ",
                      call.name, " --no-deletion-protection"));
    }
    if (existing == nullptr)
        return fail(Code::not_found,
                    kit::text("there is no table '", call.new_name, "' to move: omit --move-existing-to"));
    if (access::table_named(state, call.move_existing_to) != nullptr)
        return fail(Code::conflict, kit::text("table '", call.move_existing_to, "' already exists"));
    return call.force ? Result<void>() : check_same_protection(*table, *existing);
}

}  // namespace

Result<void> rename_table(const port::RenameTable& call, ledger::Agreed& state, port::Table& renamed) {
    if (auto allowed = check_rename(call, state); !allowed) return allowed;
    for (port::Table& table : state.tables) {
        if (table.name == call.name) {
            table.name = call.new_name;
            renamed = table;
        } else if (table.name == call.new_name) {
            table.name = call.move_existing_to;
        }
    }
    std::ranges::sort(state.tables, {}, &port::Table::name);
    return {};
}

}  // namespace ashlar::request
