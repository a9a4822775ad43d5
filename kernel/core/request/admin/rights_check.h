// Whether a change of rights would shut out somebody by surprise, and what else its operator should hear. Pure.
#pragma once

#include <string>
#include <vector>

#include "request/admin/rights_survey.h"

namespace ashlar::request {

struct RightsChange {
    const ledger::Agreed& before;
    const ledger::Agreed& next;
    const Survey& members;  ///< asked in the state before
    const access::OwnSecurity& own;
    const port::User& by;
    bool anyway;  ///< the operator takes what can be taken knowingly
};

/// Notes for the operator; or fails with conflict, and says who would be refused and what helps.
Result<std::vector<std::string>> check_rights(const RightsChange& change);

}  // namespace ashlar::request
