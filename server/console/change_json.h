// Converts the console's requests for ring changes from JSON, and plans to JSON. The functions are pure.
#pragma once

#include <boost/json/object.hpp>

#include "ashlar/result.h"
#include "server/console/console_routes.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

/// Accepts {"action": "plan", "join": ["n4"]}, with leave, dead or balance as alternatives to join, and {"action":
/// "commit", "plan": "0123..."}. The actions pause, resume and cancel take no arguments.
Result<RingRequest> parse_change(const boost::json::object& asked);

boost::json::object survival_json(const Survival& may);
boost::json::object plan_json(const RingReport& plan);
/// Returns the nodes that are waiting to join, the capacity advice and the members.
boost::json::object change_json(const ConsoleFacts& facts);

}  // namespace ashlar::server
