// Changes of the ring for the console: what an operator asks for, and what a plan would do. Pure.
#pragma once

#include <boost/json/object.hpp>

#include "ashlar/result.h"
#include "port/ring_request.h"
#include "server/console/console_routes.h"

namespace ashlar::host {

/// {"action": "plan", "join": ["n4"]}, with leave, dead or balance instead; or {"action": "commit", "plan": "0123..."};
/// or pause, resume, cancel.
Result<port::RingRequest> parse_change(const boost::json::object& asked);

boost::json::object survival_json(const port::Survival& may);
boost::json::object plan_json(const port::RingReport& plan);
/// How far a change is, what waits to join, and whether the nodes are enough.
boost::json::object change_json(const ConsoleFacts& facts);

}  // namespace ashlar::host
