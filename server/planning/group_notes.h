// Describes the key groups that are too large or too hot, from what the members report in gossip.
//
// No plan can split a group across replica sets, so only the application can fix the problem. Everyone who may see the
// status can read these notes, so the groups of restricted tables are not named. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "member/members.h"

namespace ashlar::server {

struct GroupNotes {
    std::vector<std::string> large, hot;  ///< One sentence for each group.
    /// For example "key group 'ann/' in table carts (120000 keys, 130 MB)". Empty if no group is large.
    std::string largest;
};

GroupNotes group_notes(const ledger::Agreed& agreed, const std::vector<member::MemberStatus>& standings);

/// Whether the hot key represents a whole key group.
bool is_group(const wire::HotKey& hot, const port::Table& table);

}  // namespace ashlar::server
