// The web console: its static files and its JSON API under /api/v1/. Use the class only on the event loop.
//
// The figures come from what this node knows through gossip; only the routes `unnamed` and `slow` query other nodes. A
// response is computed on demand and cached for a second, so open browser pages do not slow down clients, and an unused
// console costs nothing.
//
// Viewing the figures requires the permission `status`. Keys, values, plans and changes also require a ticket, which
// `ashlar console` obtains from the admin port. Each use of a ticket has the current permissions of the user who
// requested it.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <string>
#include <vector>

#include "server/console/console_routes.h"
#include "server/console/node_calls.h"
#include "server/console/traffic_history.h"
#include "server/http/http_server.h"
#include "server/status/node_info.h"

namespace ashlar::server {

class Console {
public:
    /// The objects that `node` refers to must outlive the console.
    Console(const NodeInfo& node, host::PendingCalls& calls);

    /// Handles a request. Returns false if the path does not belong to the console.
    bool serve(const HttpRequest& request, const HttpServer::Answer& answer);
    /// Updates the traffic history. Call it in each turn that answered requests, before the metrics count them.
    void note_traffic(Instant now) { traffic_.note(now, calls_.requests()); }
    const wire::ClientTimes& client_times(Instant now) { return traffic_.since_last(now, calls_.requests()); }
    /// Creates a ticket that authenticates as `user` for 12 hours when sent as `Authorization: Bearer`.
    std::string new_ticket(const port::User& user);

private:
    struct Made {
        std::string body;
        Instant until{0};
    };
    struct Ticket {
        port::User user;
        Instant until;
        /// How many times a trusted CA had been removed when the ticket was created. Any later removal of a CA
        /// invalidates the ticket.
        std::uint32_t authorities_removed = 0;
    };
    /// Returns the user of the request's ticket, with the request's current address, or nothing if there is no valid
    /// ticket.
    std::optional<port::User> ticket_of(const HttpRequest& request) const;
    boost::json::object login_json(const port::User& user, bool has_ticket) const;
    void answer_get(const HttpRequest& request, const HttpServer::Answer& answer);
    void ask_members(port::AdminCall call, const port::User& user, const std::string& wanted,
                     const HttpServer::Answer& answer);
    void answer_post(const HttpRequest& request, const HttpServer::Answer& answer);
    /// Builds the response for a GET route. Returns nothing if there is no such route.
    std::optional<boost::json::object> made(View route, const Query& query, View asked_at, const port::User& user,
                                            const RingReport& change);
    void look_up_key(const port::User& user, const boost::json::object& asked, const HttpServer::Answer& answer);
    void change_ring(const port::User& user, const boost::json::object& asked, const HttpServer::Answer& answer);
    Result<RingReport> ring_status(const port::User& user);

    const NodeInfo node_;
    AdminInfo info_;
    host::PendingCalls& calls_;
    NodeCalls node_calls_;
    TrafficHistory traffic_;
    std::vector<std::string> names_;                 ///< The host names under which the console is served.
    std::map<std::string, Made, std::less<>> made_;  ///< Cached responses, by route, query, host and user.
    std::int64_t second_ = 0;  ///< The current second. made_now_ counts the responses computed in it.
    std::size_t made_now_ = 0;
    std::map<std::string, Ticket> tickets_;
};

}  // namespace ashlar::server
