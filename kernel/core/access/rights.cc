#include "access/rights.h"

#include <algorithm>

namespace ashlar::access {
namespace {

/// A revocation is kept this long after its certificate expires, as nodes accept expired node certificates for 14 days.
constexpr std::int64_t kept_after_end_s = std::int64_t{30} * 86'400;

/// Calls `visit` with each list of users that hold a permission.
template <class Visit>
void each_list(const ledger::Agreed& state, Visit visit) {
    for (const kit::NamedRight& right : kit::named_rights) {
        visit(state.settings.*right.in_cluster);
        if (right.in_table == nullptr) continue;
        for (const port::Table& table : state.tables) visit(table.*right.in_table);
    }
}

}  // namespace

kit::Rights granted(const ledger::Agreed& state, const port::User& user, const port::Table* table) {
    if (user.is_node) return kit::right::all;
    kit::Rights out = kit::right::none;
    for (const kit::NamedRight& right : kit::named_rights) {
        const bool in_table = table != nullptr && right.in_table != nullptr;
        if (std::ranges::binary_search(state.settings.*right.in_cluster, user.name()) ||
            (in_table && std::ranges::binary_search(table->*right.in_table, user.name())))
            out |= right.bit | right.includes;
    }
    return out;
}

bool is_closed(const ledger::Agreed& state, const port::Table* table) {
    return table == nullptr ? state.settings.named_only : table->named_only || state.settings.tables_named_only;
}

bool allows(const ledger::Agreed& state, const port::User& user, kit::Rights rights, const port::Table* table) {
    return !is_closed(state, table) || (granted(state, user, table) & rights) == rights;
}

bool may_see(const ledger::Agreed& state, const port::User& user, const port::Table& table) {
    return allows(state, user, kit::right::status, nullptr) || allows(state, user, kit::right::read, &table) ||
           allows(state, user, kit::right::write, &table);
}

bool is_restricted(const ledger::Agreed& state) {
    return state.settings.named_only || state.settings.tables_named_only ||
           std::ranges::any_of(state.tables, &port::Table::named_only);
}

kit::Names named_users(const ledger::Agreed& state) {
    kit::Names out;
    each_list(state, [&out](const kit::Names& names) { out.insert(out.end(), names.begin(), names.end()); });
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

bool has_rules(const ledger::Agreed& state) {
    bool out = is_restricted(state);
    each_list(state, [&out](const kit::Names& names) { out = out || !names.empty(); });
    return out;
}

const port::Table* table_named(const ledger::Agreed& state, View name) {
    const auto at = std::ranges::lower_bound(state.tables, name, {}, [](const port::Table& t) { return View(t.name); });
    return at == state.tables.end() || at->name != name ? nullptr : &*at;
}

const port::Table* same_table(const ledger::Agreed& state, const port::Table& table) {
    if (const port::Table* named = table_named(state, table.name); named != nullptr && named->id == table.id)
        return named;
    const auto renamed = std::ranges::find(state.tables, table.id, &port::Table::id);
    return renamed == state.tables.end() ? nullptr : &*renamed;
}

Result<void> tidy_names(ledger::Agreed& state, WallTime now) {
    kit::Names kept;
    for (const std::string& entry : state.settings.revoked) {
        const auto one = kit::Revocation::read(entry);
        if (!one)
            return fail(Code::invalid_request, kit::text("invalid entry '", entry,
                                                         "' in the setting revoked: expected serial:HEX or name:USER"));
        if (one->ends_s == 0 || now.us / 1'000'000 - kept_after_end_s < one->ends_s) kept.push_back(entry);
    }
    state.settings.revoked = std::move(kept);
    std::size_t bytes = 0;
    const auto count = [&bytes](const kit::Names& names) {
        for (const std::string& name : names) bytes += name.size() + 1;
    };
    each_list(state, count);
    count(state.settings.revoked);
    if (bytes <= names_bytes_max) return {};
    return fail(
        Code::invalid_request,
        kit::text("the grants and revocations would take ", bytes, " bytes, over the limit of ", names_bytes_max,
                  ": remove some, or grant permissions on all tables at once (ashlar cluster grant)"));
}

}  // namespace ashlar::access
