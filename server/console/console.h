// The console: a page for people, and what it asks for under /api/v1/. Loop only.
//
// Every figure comes from what this node knows by gossip; only for the uses of rights others are asked. An answer is
// made once a second and then served as it was: no number of pages slows down clients, and unasked nothing is made.
//
// The figures need the right `status`. Keys, values, plans and changes also need a ticket, which the admin port gives
// (`ashlar console`): at each use it has the rights that the user who asked for it has then.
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

namespace ashlar::host {

class Console {
public:
    /// What `node` refers to must outlive it.
    Console(const NodeInfo& node, PendingCalls& calls);

    /// False: it is none of the console's pages.
    bool serve(const HttpRequest& request, const HttpServer::Answer& answer);
    /// Call in each turn in which requests are answered, before they are counted.
    void note_traffic(Instant now) { traffic_.note(now, calls_.requests()); }
    const wire::ClientTimes& client_times(Instant now) { return traffic_.since_last(now, calls_.requests()); }
    /// Lets in whoever sends it as `Authorization: Bearer`, for 12 hours.
    std::string new_ticket(const port::User& user);

private:
    struct Made {
        std::string body;
        Instant until{0};
    };
    struct Ticket {
        port::User user;
        Instant until;
        std::uint32_t authorities_removed = 0;  ///< as PortSecurity said then: the next removal ends the ticket
    };
    /// Whose ticket the request has, from where it comes now.
    std::optional<port::User> ticket_of(const HttpRequest& request) const;
    boost::json::object login_json(const port::User& user, bool has_ticket) const;
    void answer_get(const HttpRequest& request, const HttpServer::Answer& answer);
    void ask_members(port::AdminCall call, const port::User& user, const std::string& wanted,
                     const HttpServer::Answer& answer);
    void answer_post(const HttpRequest& request, const HttpServer::Answer& answer);
    /// Nothing: there is no such route.
    std::optional<boost::json::object> made(View route, const Query& query, View asked_at, const port::User& user,
                                            const port::RingReport& change);
    void look_up_key(const port::User& user, const boost::json::object& asked, const HttpServer::Answer& answer);
    void change_ring(const port::User& user, const boost::json::object& asked, const HttpServer::Answer& answer);
    Result<port::RingReport> ring_status(const port::User& user);

    const NodeInfo node_;
    AdminInfo info_;
    PendingCalls& calls_;
    NodeCalls node_calls_;
    TrafficHistory traffic_;
    std::vector<std::string> names_;                 ///< by which the node may be called
    std::map<std::string, Made, std::less<>> made_;  ///< by route, query, host and user
    std::int64_t second_ = 0;                        ///< the present one, and how many answers were made in it
    std::size_t made_now_ = 0;
    std::map<std::string, Ticket> tickets_;
};

}  // namespace ashlar::host
