#include "node/readable_state.h"

#include <algorithm>

#include "kit/format.h"
#include "kit/text.h"
#include "tables/spoken_protocol.h"

namespace ashlar::node {
namespace {

/// Only formats that need at least this protocol are checked here. server/planning/ring_changes.h checks the others.
constexpr std::uint8_t protocol_least = 5;

}  // namespace

Result<void> check_readable(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members,
                            const std::vector<ledger::Address>& noted) {
    const std::uint8_t needed = ledger::protocol_of(next);
    if (needed < protocol_least) return {};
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

Result<void> check_reads_records(const ledger::State& state, const ledger::Agreed& next,
                                 const member::Members& members) {
    if (!state.keeps_request_records) return {};
    for (const Member& member : next.ring.members) {
        const wire::RosterEntry* entry = members.entry(member.node);
        if (state.agreed.member(member.node) != nullptr || entry == nullptr) continue;
        if (entry->protocol_max < ledger::protocol_of_request_records)
            return fail(Code::unsupported, kit::text(entry->name,
                                                     " runs a version before 0.8.0 and cannot read this cluster's "
                                                     "data. Start it with 0.8.0 or later first"));
    }
    return {};
}

}  // namespace ashlar::node
