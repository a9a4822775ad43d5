// Converts between the console's route `slow` and the node's report of slow requests.
#pragma once

#include <boost/json/object.hpp>

#include "server/console/console_routes.h"
#include "server/slow_log/calls.h"

namespace ashlar::server {

/// Reads the parameters `since`, `table` and `trace`. Fails with invalid_request.
Result<AskSlow> parse_slow_query(const Query& query);
/// The field names are those of `ashlar slow --json`, but a key is given as text that is safe to show.
boost::json::object slow_json(const SlowReport& report);

}  // namespace ashlar::server
