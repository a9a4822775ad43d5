// Converts permissions, accesses without a grant and the history of changes to the console's JSON. The code is pure.
#pragma once

#include <boost/json/object.hpp>

#include "ledger/agreed.h"
#include "port/admin_calls.h"

namespace ashlar::server {

boost::json::object rights_json(const ledger::Agreed& state, const port::User& you);
boost::json::object unnamed_json(const port::UnnamedUses& found);

}  // namespace ashlar::server
