// The port `listen.api`, which serves the HTTP API. Use the class only on the event loop.
//
// A request becomes the same port::Request as a Thrift call, so the node applies permissions, rate limits and quotas
// to it, and records it in the slow log and the audit log. Every call needs a bearer token, in every security mode.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/console/node_calls.h"
#include "server/http/http_server.h"
#include "server/http_api/api_request.h"
#include "server/http_api/api_response.h"
#include "server/http_api/metadata_watch.h"
#include "server/http_api/waiter_slots.h"
#include "server/monitoring/node_pages.h"

namespace ashlar::server {

class ApiPort {
public:
    /// The arguments must outlive this object. If `listen.api` is empty, the methods do nothing.
    ApiPort(const NodeInfo& node, host::Reactor& reactor, Meter& meter, host::PortSecurity& security,
            host::PendingCalls& calls, host::EventSink& sink, host::BufferBudget& buffers);

    /// Fails with io if the port is in use.
    Result<void> bind();
    /// `stopping` returns whether the node has been asked to stop. Connections then close after their next response,
    /// so that clients move to other nodes.
    Result<void> serve(std::function<bool()> stopping);
    /// Applies the limits of a reloaded configuration.
    void limits_changed();
    /// Closes the listening socket. Open connections are still served.
    void stop_accepting();
    /// Gives clients a moment to read the rest of their responses. Call it after the event loop has stopped.
    void finish_responses();
    /// Returns " api HOST:PORT" for the ready line, or an empty string if the port is off.
    std::string ready_text() const { return at_.empty() ? std::string() : " api " + at_; }

private:
    /// A call that the node is working on. `answer` keeps the connection alive, which owns the request and its user.
    struct OpenCall {
        ApiRoute route;
        const HttpRequest* request;
        HttpServer::Answer answer;
        ApiAsked asked;
        port::Call call;
        Level level;
        Instant began;
        std::uint32_t page_limit;
        std::shared_ptr<Waiter> waiter;  ///< Null unless the call may wait for a write.
    };

    std::optional<HttpResponse> admit(const HttpRequest& request, port::User& user);
    Result<void> authenticate(View secret, port::User& user);
    HttpResponse open_page(View path);
    /// `page_limit` replaces the request's limit, unless it is 0.
    void serve_call(const ApiRoute& route, const HttpRequest& request, const HttpServer::Answer& answer,
                    std::uint32_t page_limit = 0);
    void finish_call(const OpenCall& open, const NodeCalls::Told& told);
    void send_reply(const OpenCall& open, const port::Reply& reply);
    void ask_for_shorter_page(const OpenCall& open, std::uint32_t limit);
    void respond(const OpenCall& open, HttpResponse response, host::RequestResult result);

    const NodeInfo& node_;
    host::Reactor& reactor_;
    host::BufferBudget& buffers_;
    host::PendingCalls& pending_;
    host::EventSink& sink_;
    host::DeadlineRules deadlines_;
    std::size_t batch_items_ = 0;
    std::function<bool()> stopping_;
    std::optional<NodePages> pages_;
    MetadataWatch metadata_;
    WaiterSlots waiters_;
    std::optional<HttpServer> server_;  ///< Its destructor releases the waiters' slots, so it is declared after them.
    NodeCalls calls_;
    std::string at_;
};

}  // namespace ashlar::server
