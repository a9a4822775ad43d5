#include "node/readable_state.h"

#include <algorithm>

#include "kit/format.h"
#include "kit/text.h"
#include "tables/spoken_protocol.h"

namespace ashlar::node {
namespace {

/// Older formats are checked where a move begins (balance/ring_changes.h).
constexpr std::uint8_t protocol_least = 5;

}  // namespace

Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted) {
    const std::uint8_t needed = ledger::protocol_of(next);
    if (needed < protocol_least) return {};
    const bool is_new = ledger::protocol_of(before) < needed;
    std::string older;
    for (const Member& member : next.members()) {
        // Members that read the present state read this one.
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
    return fail(Code::unsupported, kit::text("these nodes run a version before ", release,
                                             ", or were not heard since this node started, and could "
                                             "not read the new cluster state: ",
                                             older, ". Start them with ", release, " or later first"));
}

Result<void> check_reads_records(const ledger::State& state, const ledger::Agreed& next,
                                 const member::Members& members) {
    if (!state.keeps_request_records) return {};
    for (const Member& member : next.ring.members) {
        const wire::RosterEntry* entry = members.entry(member.node);
        if (state.agreed.member(member.node) != nullptr || entry == nullptr) continue;
        if (entry->protocol_max < ledger::protocol_of_request_records)
            return fail(Code::unsupported, kit::text(entry->name,
                                                     " runs a version before 0.7.0, and could not read the data of "
                                                     "this cluster. Start it with 0.7.0 or later first"));
    }
    return {};
}

}  // namespace ashlar::node
