#include "node/readable_state.h"

#include <algorithm>

#include "kit/format.h"
#include "kit/text.h"
#include "tables/spoken_protocol.h"

namespace ashlar::node {

Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted) {
    const std::uint8_t needed = ledger::protocol_of(next);
    const bool is_new = ledger::protocol_of(before) < needed;
    std::string older;
    for (const Member& member : next.members()) {
        // An existing member needs no check unless the change introduces a newer format.
        if (!is_new && before.member(member.node) != nullptr) continue;
        if (std::ranges::binary_search(next.move.dead, member.node)) continue;
        if (tables::spoken_protocol(member.node, members, noted) >= needed) continue;
        const wire::RosterEntry* entry = members.entry(member.node);
        const auto note = std::ranges::find(noted, member.node, &ledger::Address::node);
        const bool is_noted = note != noted.end();
        older += older.empty() ? "" : ", ";
        older += entry != nullptr                  ? entry->name
                 : is_noted && !note->name.empty() ? note->name
                                                   : "node " + kit::hex16(member.node.value);
    }
    if (older.empty()) return {};
    const std::string release = kit::release_of(ledger::format_of(next));
    return fail(
        Code::unsupported,
        kit::text(
            "this change requires version ", release,
            " or later, but these nodes run an older version or have not been reachable since this node started: ",
            older, ". Start them with ", release, " or later first"));
}

}  // namespace ashlar::node
