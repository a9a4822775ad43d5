// Converts between the console's route `slow` and the node's report of slow requests.
#pragma once

#include <boost/json/object.hpp>

#include "server/console/console_routes.h"
#include "server/slow_log/calls.h"

namespace ashlar::server {

/// Reads the parameters `since`, `table` and `trace`. Fails with invalid_request.
Result<AskSlow> parse_slow_query(const Query& query);
/// Converts the report to JSON with the fields of `ashlar slow --json`, except that keys are escaped for display.
boost::json::object slow_json(const SlowReport& report);

}  // namespace ashlar::server
