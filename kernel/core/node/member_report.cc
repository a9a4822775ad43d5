#include "node/member_report.h"

#include <algorithm>

namespace ashlar::node {
namespace {

constexpr std::uint64_t heartbeat_of_a_note = 0;

}  // namespace

MemberReport decode_report(NodeId member, const wire::RosterEntry& entry, WallTime now) {
    const bool is_note = entry.heartbeat == heartbeat_of_a_note;
    const bool is_dated = is_note && entry.convergence_age.us > 0;
    return {member, entry.incarnation, entry.counters, is_note,
            is_dated ? WallTime{entry.convergence_age.us} : std::max(now, entry.wall)};
}

MemberReport decode_report(NodeId member, const wire::RosterMark& mark) {
    return {member, mark.incarnation, std::nullopt, mark.heartbeat == heartbeat_of_a_note};
}

wire::RosterEntry encode_note(wire::RosterEntry entry, const ledger::Address& noted, WallTime last_contact) {
    entry.incarnation = noted.life;
    entry.heartbeat = heartbeat_of_a_note;
    entry.convergence_age = Duration{last_contact.us};
    entry.counters = noted.counters;
    entry.background_at = noted.background_at;
    return entry;
}

wire::RosterMark encode_note(const ledger::Address& noted) {
    return {noted.node, noted.life, heartbeat_of_a_note};
}

}  // namespace ashlar::node
