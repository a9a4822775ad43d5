// What the console's page asks for, as JSON. Pure: facts in, JSON out.
//
// Lists come as `columns` and `rows`, a third of the bytes. A list has 100 rows unless the query says `limit`, and at
// most 500. Names and sentences are those of `ashlar status --json`.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/console/traffic_history.h"
#include "server/planning/ring_view.h"
#include "server/status/admin_info.h"

namespace ashlar::host {

struct ConsoleFacts {
    const StatusFacts& status;
    const std::vector<port::Table>& tables;
    const std::optional<TableSizes>& sizes;
    const balance::RingView& ring;
    const port::RingReport& change;  ///< how far a move is
    const std::vector<TrafficPoint>& traffic;
    View asked_at = {};  ///< host:port, as the browser calls this node
    bool tls = false;    ///< the port of the console demands it
};

/// The parts of a query, decoded: "find=a%20b&limit=5".
using Query = std::map<std::string, std::string, std::less<>>;
Query parse_query(View query);

boost::json::object overview_json(const ConsoleFacts& facts);
boost::json::object ring_json(const ConsoleFacts& facts);
boost::json::object nodes_json(const ConsoleFacts& facts, const Query& query);
boost::json::object tables_json(const ConsoleFacts& facts, const Query& query);

}  // namespace ashlar::host
