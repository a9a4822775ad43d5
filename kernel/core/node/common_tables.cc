#include "node/common_tables.h"

#include <algorithm>
#include <set>
#include <string>

#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::node {

member::Resolvers resolvers_of(const std::vector<port::Table>& tables) {
    member::Resolvers out;
    for (const port::Table& table : tables) out.insert(table.resolver);
    return out;
}

Result<void> check_resolvers(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members) {
    const member::Resolvers known = resolvers_of(before.tables);
    const std::vector<Member> all = next.members();
    member::Resolvers checked;
    for (const port::Table& table : next.tables) {
        if (!checked.insert(table.resolver).second) continue;
        const auto format = member::format_at(members.self(), table.resolver);
        const bool is_new = !known.contains(table.resolver);
        std::set<std::string> lacking, different;
        for (const Member& member : all) {
            const wire::RosterEntry* entry = members.entry(member.node);
            if ((!is_new && before.member(member.node) != nullptr) || entry == nullptr ||
                std::ranges::binary_search(next.move.dead, member.node))
                continue;
            const auto there = member::format_at(*entry, table.resolver);
            if (member::lacks_resolver(*entry, table.resolver))
                lacking.insert(entry->name);
            else if (format && there && *format != *there)
                different.insert(kit::text(entry->name, " (", unsigned{*there}, ")"));
        }
        if (!lacking.empty())
            return fail(
                Code::unsupported,
                kit::text("table '", table.name, "' needs the conflict resolver ", table.resolver,
                          ", which is missing on these nodes: ", kit::joined(lacking), ". Install conflict_resolver_",
                          table.resolver, ".so in their plugins.directory and restart them first"));
        if (!different.empty())
            return fail(Code::unsupported,
                        kit::text("table '", table.name, "' needs the conflict resolver ", table.resolver,
                                  ", which stores entries in format ", unsigned{*format},
                                  " on this node, but in a different format on these nodes: ", kit::joined(different),
                                  ". Install the same version on every node first"));
    }
    return {};
}

}  // namespace ashlar::node
