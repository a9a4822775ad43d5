// Checks whether a change of permissions would lock out a client or a node by surprise.
#pragma once

#include <string>
#include <vector>

#include "request/admin/rights_survey.h"

namespace ashlar::request {

struct RightsChange {
    const ledger::Agreed& before;
    const ledger::Agreed& next;
    const Survey& members;  ///< What the members reported before the change.
    const access::OwnSecurity& own;
    const port::User& by;
    bool force;  ///< Skips the checks that --force may override.
};

/// Returns notes for the operator, or fails with conflict and a message that says who would lose access.
Result<std::vector<std::string>> check_rights(const RightsChange& change);

}  // namespace ashlar::request
