#include "server/http_api/api_port.h"

#include <strings.h>

#include "features/feed/refused_waits.h"
#include "kit/text.h"
#include "node/interfaces.h"
#include "server/http_api/api_response.h"
#include "server/http_api/openapi.h"

namespace ashlar::server {
namespace {

constexpr View openapi_path = "/v1/openapi.json";
/// This is enough for a token and for what proxies add, and it is all that a client without a token can make us store.
constexpr std::size_t api_header_bytes = 16'384;
constexpr std::size_t user_agent_bytes_max = 64;
constexpr Duration last_responses_patience = seconds(5);

HttpLimits api_limits(const host::Config& config) {
    const host::ListenerLimits limits = host::client_limits(config);
    return {.connections = limits.connections,
            .connections_per_address = limits.connections_per_address,
            .header_bytes = api_header_bytes,
            .body_bytes = limits.frame_bytes,
            .request = limits.frame,
            .reply = limits.frame,
            .handler = host::deadline_rules(config).longest + api_wait_max,
            .idle = limits.idle,
            .next_request = std::min(limits.handshake, seconds(1))};
}

/// Returns the token in an Authorization header, or an empty view if the header uses another scheme.
View bearer_token(View authorization) {
    constexpr View scheme = "Bearer ";
    if (authorization.size() <= scheme.size() || ::strncasecmp(authorization.data(), scheme.data(), scheme.size()) != 0)
        return {};
    return authorization.substr(std::min(authorization.find_first_not_of(' ', scheme.size()), authorization.size()));
}

HttpResponse wrong_method(View allowed) {
    HttpResponse out = api_rejection(405, kit::text("this path accepts only ", allowed));
    out.headers = kit::text("Allow: ", allowed, "\r\n");
    return out;
}

port::Failure failure_before_node(Error error) {
    port::Failure out;
    if (error.code == Code::overloaded) out.retry_after = milliseconds(100);
    out.error = std::move(error);
    return out;
}

}  // namespace

ApiPort::ApiPort(const NodeInfo& node, host::Reactor& reactor, Meter& meter, host::PortSecurity& security,
                 host::PendingCalls& calls, host::EventSink& sink, host::BufferBudget& buffers)
    : node_(node), meter_(meter), pending_(calls), sink_(sink), calls_(calls, sink) {
    if (!node.setup.api) return;
    server_.emplace(
        reactor, meter, [this](View path) { return open_page(path); }, HttpLimits{}, &security, "api");
    server_->set_gate({[this](const HttpRequest& request, port::User& user) { return admit(request, user); },
                       api_rejection, buffers});
    server_->also_serve([this](const HttpRequest& request, const HttpServer::Answer& answer) {
        const std::optional<ApiRoute> route = parse_api_path(request.path);
        if (route) serve_call(*route, request, answer);
        return route.has_value();
    });
    limits_changed();
}

Result<void> ApiPort::bind() {
    if (!server_) return {};
    auto bound = server_->bind(*node_.setup.api);
    if (!bound) return bound.error();
    at_ = std::move(*bound);
    return {};
}

Result<void> ApiPort::serve(std::function<bool()> stopping) {
    if (!server_) return {};
    stopping_ = std::move(stopping);
    pages_.emplace(node_, pending_.requests(), stopping_);
    return server_->serve();
}

void ApiPort::limits_changed() {
    if (!server_) return;
    server_->set_limits(api_limits(node_.setup.config));
    deadlines_ = host::deadline_rules(node_.setup.config);
    batch_items_ = host::node_limits(node_.setup.config).batch_items;
}

void ApiPort::stop_accepting() {
    if (server_) server_->release();
}

void ApiPort::finish_responses() {
    if (server_) server_->finish_responses(last_responses_patience);
}

/// Checks the path, the method and the token. Error messages never quote the request, which may hold a misplaced token.
std::optional<HttpResponse> ApiPort::admit(const HttpRequest& request, port::User& user) {
    if (request.path == "/ready" || request.path == openapi_path)
        return request.is_get ? std::nullopt : std::optional(wrong_method("GET, HEAD"));
    const std::optional<ApiRoute> route = parse_api_path(request.path);
    if (!route)
        return api_rejection(404, kit::text("there is no such path: a call is POST /v1/tables/TABLE/CALL, and GET ",
                                            openapi_path, " describes the calls"));
    if (!request.is_post) return wrong_method("POST");
    const Now& now = sink_.now();
    if (auto valid = node_.tokens->authenticate(now, bearer_token(request.authorization), user); !valid) {
        const Error& error = valid.error();
        pending_.requests().answered(node_call_of(route->call), Level::table_default, host::result_of(error.code),
                                     now.steady);
        return error.code == Code::not_authorized ? api_rejection(401, error.detail)
                                                  : api_failure(failure_before_node(error));
    }
    // A parameter that was ignored, such as ?if_absent=true, could change the meaning of a write.
    if (!request.query.empty())
        return api_rejection(400, "a call has no query parameters: put all fields into its JSON body");
    if (const View agent = request.user_agent.substr(0, user_agent_bytes_max); agent != user.library) {
        user.library = agent;
        user.client_number = 0;
    }
    return std::nullopt;
}

HttpResponse ApiPort::open_page(View path) {
    return path == openapi_path ? HttpResponse{200, std::string(openapi_json), json_content_type} : pages_->page(path);
}

void ApiPort::serve_call(const ApiRoute& route, const HttpRequest& request, const HttpServer::Answer& answer) {
    const Instant now = sink_.now().steady;
    ApiRequest decoded;
    port::Request& asked = decoded.node_request;
    decoded.options.traceparent = request.traceparent;
    Result<void> verdict = decode_api_request(route, request.body, batch_items_, decoded);
    if (verdict) verdict = host::apply_options(decoded.options, deadlines_, now, asked);
    const bool waits = decoded.following.wait.us != 0;
    if (verdict && waits) verdict = add_waiter(request.user->address);
    if (!verdict) {
        pending_.requests().answered(asked.call, asked.consistency.level, host::result_of(verdict.error().code), now);
        return answer(api_failure(failure_before_node(verdict.error())));
    }
    asked.user = request.user;
    asked.unread = request.unread;
    // `answer` keeps the connection alive, which owns the user.
    calls_.ask(asked, [this, answer, waits, user = request.user, kept = api_asked_of(asked), call = asked.call,
                       level = asked.consistency.level,
                       began = Instant{now.us - asked.unread.us}](const NodeCalls::Told& told) {
        if (waits) remove_waiter(user->address);
        HttpResponse response;
        host::RequestResult result = host::result_of(Code::not_authorized);
        if (const auto* failure = std::get_if<const port::Failure*>(&told)) {
            response = api_failure(**failure, kept);
            result = host::result_of((*failure)->error.code);
        } else if (waits && !is_still_valid(*user)) {
            response = api_rejection(401, "the token expired or was revoked while the call was waiting");
        } else {
            const port::Reply& reply = *std::get<const port::Reply*>(told);
            response = api_reply(reply, kept);
            result = host::result_of_all(reply);
        }
        pending_.requests().answered(call, level, result, began);
        response.is_last = stopping_();
        answer(response);
    });
}

/// A waiting connection is never idle and so cannot be evicted. An eighth of the connections is kept for other calls.
Result<void> ApiPort::add_waiter(const std::string& address) {
    const auto is_at_limit = [](std::size_t count, std::size_t limit) { return count >= limit - limit / 8; };
    const auto known = waiters_by_address_.find(address);
    const std::size_t from_there = known == waiters_by_address_.end() ? 0 : known->second;
    const bool is_full = is_at_limit(waiters_, server_->limits().connections);
    if (is_full || is_at_limit(from_there, server_->limits().connections_per_address)) {
        feed::refused_waits(meter_).add();
        return fail(Code::overloaded,
                    kit::text(is_full ? waiters_ : from_there, " followers", is_full ? "" : " from this address",
                              " are already waiting, and the rest of limits.",
                              is_full ? "connections" : "connections_per_address", " is kept for other requests"));
    }
    ++waiters_;
    ++waiters_by_address_[address];
    return {};
}

void ApiPort::remove_waiter(const std::string& address) {
    --waiters_;
    if (--waiters_by_address_[address] == 0) waiters_by_address_.erase(address);
}

bool ApiPort::is_still_valid(const port::User& user) const {
    return sink_.now().wall < user.expires && node_.node->guard().allows(user, kit::right::none, nullptr);
}

}  // namespace ashlar::server
