// Names the groups of keys that have grown too large or too hot, from what the members say of themselves.
//
// A group lies on one set of owners whatever the plan, so only the application can mend that. Everybody who may see the
// status reads these sentences: a group of a closed table is not named. Pure.
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "member/members.h"

namespace ashlar::balance {

struct GroupNotes {
    std::vector<std::string> large, hot;  ///< a sentence for each
    std::string largest;                  ///< "key group 'ann/' in table carts (120000 keys, 130 MB)"; empty: none
};

GroupNotes group_notes(const ledger::Agreed& agreed, const std::vector<member::MemberStatus>& standings);

/// Whether it stands for all keys of a group.
bool is_group(const wire::HotKey& hot, const port::Table& table);

}  // namespace ashlar::balance
