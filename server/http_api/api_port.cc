#include "server/http_api/api_port.h"

#include <strings.h>

#include <algorithm>

#include "host/api/listener.h"
#include "host/security/misplaced_tokens.h"
#include "kit/text.h"
#include "node/interfaces.h"
#include "server/http_api/crdt_writes.h"
#include "server/http_api/fitted_reply.h"
#include "server/http_api/openapi.h"
#include "server/http_api/response_size.h"
#include "server/http_api/scan_pages.h"
#include "tables/spoken_protocol.h"

namespace ashlar::server {
namespace {

constexpr View openapi_path = "/v1/openapi.json";
/// This is enough for a token and for what proxies add, and it is all that a client without a token can make us store.
constexpr std::size_t api_header_bytes = 16'384;
constexpr std::size_t user_agent_bytes_max = 64;
constexpr Duration last_responses_patience = seconds(5);
constexpr View catching_up = "this node is still checking that its list of tokens is up to date";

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

/// Returns why the request's header is rejected, or an empty view. Ignoring any of these could change a write's
/// meaning.
View unsupported_part(const HttpRequest& request) {
    if (!request.query.empty()) return "a call has no query parameters: put all fields into its JSON body";
    if (!request.if_match.empty()) return "the header If-Match is not supported: use the field context";
    if (!request.if_none_match.empty()) return "the header If-None-Match is not supported: use the field if_absent";
    if (!request.idempotency_key.empty())
        return "the header Idempotency-Key is not supported: use the field request_id";
    return {};
}

View without_byte_order_mark(View body) {
    constexpr View mark = "\xEF\xBB\xBF";
    return body.substr(body.starts_with(mark) ? mark.size() : 0);
}

/// Reserves memory for the keys in the response to a batch, because escaping can make them larger than the request.
/// Once a write has been applied, it is too late to reject it.
Result<void> reserve_for_keys(const HttpRequest& request, const ApiRequest& decoded) {
    const std::size_t bytes = encoded_key_bytes(decoded.items, decoded.wants_base64);
    if (bytes <= request.body.size()) return {};
    if (bytes > batch_response_bytes)
        return fail(Code::invalid_request,
                    kit::text("the keys would take ", bytes, " bytes in the response, over the limit of ",
                              batch_response_bytes, ": send fewer keys at once"));
    if (request.reserve_memory(bytes)) return {};
    return fail(Code::overloaded, kit::text("the node has no memory for a response of ", bytes,
                                            " bytes at the moment (limits.buffer_bytes): try again"));
}

bool do_all_read_page_scopes(node::Node& node) {
    const ledger::State& state = node.metadata().changes.state();
    return std::ranges::all_of(state.agreed.members(), [&](const Member& member) {
        return member.node == state.node ||
               tables::spoken_protocol(member.node, node.peers().members, state.addresses) >= protocol_of_page_scopes;
    });
}

}  // namespace

ApiPort::ApiPort(const NodeInfo& node, host::Reactor& reactor, Meter& meter, host::PortSecurity& security,
                 host::PendingCalls& calls, host::EventSink& sink, host::BufferBudget& buffers)
    : node_(node),
      reactor_(reactor),
      buffers_(buffers),
      pending_(calls),
      sink_(sink),
      metadata_(node, reactor),
      waiters_(meter),
      calls_(calls, sink) {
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
    metadata_.start();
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
    if (auto valid = authenticate(bearer_token(request.authorization), user); !valid) {
        const Error& error = valid.error();
        pending_.requests().answered(node_call_of(route->call), Level::table_default, host::result_of(error.code),
                                     now.steady);
        return error.code == Code::not_authorized
                   ? api_unauthenticated(error.detail, !bearer_token(request.authorization).empty())
                   : api_failure(port::Failure(error));
    }
    if (const View why = unsupported_part(request); !why.empty()) return api_rejection(400, why);
    if (!request.content_encoding.empty())
        return api_rejection(415, "the header Content-Encoding is not supported: send the body uncompressed");
    // The node would quote the name in its audit log.
    if (host::contains_token(route->table))
        return api_failure(port::Failure(fail(Code::not_found, "the path has a token in place of a table name")));
    if (request.user_agent.substr(0, user_agent_bytes_max) != user.library) {
        const std::string agent = host::redact_tokens(request.user_agent).substr(0, user_agent_bytes_max);
        if (std::exchange(user.library, agent) != agent) user.client_number = 0;
    }
    return std::nullopt;
}

Result<void> ApiPort::authenticate(View secret, port::User& user) {
    // The authenticator has better errors for a missing token, and for a node that has not joined a cluster.
    if (metadata_.is_catching_up() && !secret.empty() && node_.node->guard().agreed().epoch().value != 0)
        return fail(Code::unavailable, kit::text(catching_up, ": try again, or use another node"));
    Result<void> valid = node_.tokens->authenticate(sink_.now(), secret, user);
    if (!valid && metadata_.knows_newer_epoch() && node_.tokens->is_unknown(secret))
        return fail(Code::unavailable,
                    "this node does not know the token, but has yet to receive a recent change to the cluster: try "
                    "again, or use another node");
    return valid;
}

HttpResponse ApiPort::open_page(View path) {
    if (path == openapi_path) {
        // Clients without a token must not be able to fill the budget with responses that they never read.
        if (buffers_.used > buffers_.limit / 4)
            return api_rejection(429, "the node is short of memory for responses (limits.buffer_bytes): try again");
        return {200, std::string(openapi_json), json_content_type};
    }
    HttpResponse page = pages_->page(path);
    if (page.status == 200 && metadata_.is_catching_up()) return {503, kit::text("not ready: ", catching_up, "\n")};
    return page;
}

void ApiPort::serve_call(const ApiRoute& route, const HttpRequest& request, const HttpServer::Answer& answer,
                         std::uint32_t page_limit) {
    const Instant now = sink_.now().steady;
    if (!node_.tokens->is_still_valid(sink_.now(), *request.user)) {
        pending_.requests().answered(node_call_of(route.call), Level::table_default,
                                     host::result_of(Code::not_authorized), now);
        return answer(api_unauthenticated("the token expired or was revoked while the request was arriving"));
    }
    ApiRequest decoded;
    port::Request& asked = decoded.node_request;
    decoded.options.traceparent = request.traceparent;
    Result<void> verdict = decode_api_request(route, without_byte_order_mark(request.body), batch_items_, decoded);
    if (verdict) verdict = check_crdt_writes(node_.node->metadata(), *request.user, decoded);
    if (verdict) verdict = reserve_for_keys(request, decoded);
    if (verdict) verdict = remove_page_scope(asked);
    if (verdict) verdict = host::apply_options(decoded.options, deadlines_, now, asked);
    std::shared_ptr<Waiter> waiter;
    if (verdict && decoded.following.wait.us != 0) {
        if (auto acquired = waiters_.acquire(request.user->address, server_->limits()))
            waiter = std::move(*acquired);
        else
            verdict = acquired.error();
    }
    if (!verdict) {
        pending_.requests().answered(asked.call, asked.consistency.level, host::result_of(verdict.error().code), now);
        return answer(api_failure(port::Failure({verdict.error(), decoded.reason})));
    }
    asked.user = request.user;
    asked.unread = request.unread;
    if (page_limit != 0) asked.limit = page_limit;
    OpenCall open{route,
                  &request,
                  answer,
                  api_asked_of(asked),
                  asked.call,
                  asked.consistency.level,
                  Instant{now.us - asked.unread.us},
                  page_limit,
                  waiter};
    open.asked.wants_base64 = decoded.wants_base64;
    if (route.call == ApiCall::scan && do_all_read_page_scopes(*node_.node))
        open.asked.page_scope = page_scope_of(asked);
    if (waiter)
        *request.on_abandoned = [this, waiter] {
            waiter->is_abandoned = true;
            waiters_.release(*waiter);
            pending_.abandon(waiter->ticket);
        };
    const port::Ticket ticket =
        calls_.ask(asked, [this, open = std::move(open)](const NodeCalls::Told& told) { finish_call(open, told); });
    if (waiter) waiter->ticket = ticket;
}

void ApiPort::finish_call(const OpenCall& open, const NodeCalls::Told& told) {
    if (open.waiter) {
        if (open.waiter->is_abandoned) return;
        waiters_.release(*open.waiter);
    }
    if (const auto* failure = std::get_if<const port::Failure*>(&told))
        return respond(open, api_failure(**failure, open.asked), host::result_of((*failure)->error.code));
    if (open.waiter && !node_.tokens->is_still_valid(sink_.now(), *open.request->user))
        return respond(open, api_unauthenticated("the token expired or was revoked while the call was waiting"),
                       host::result_of(Code::not_authorized));
    send_reply(open, *std::get<const port::Reply*>(told));
}

void ApiPort::send_reply(const OpenCall& open, const port::Reply& reply) {
    const FittedReply fitted(open.call, reply, open.asked.wants_base64, buffers_);
    if (const auto limit = fitted.shorter_page_limit(open.page_limit)) return ask_for_shorter_page(open, *limit);
    if (const auto room = fitted.check_room(); !room)
        return respond(open, api_failure(port::Failure(room.error())), host::result_of(room.error().code));
    respond(open, api_reply(fitted.reply(), open.asked, fitted.bytes()), host::result_of_all(fitted.reply()));
}

/// Repeats the call with a lower limit, because only the node can say where a shorter page ends.
void ApiPort::ask_for_shorter_page(const OpenCall& open, std::uint32_t limit) {
    reactor_.post([this, open, limit] {
        if (!open.waiter || !open.waiter->is_abandoned) serve_call(open.route, *open.request, open.answer, limit);
    });
}

void ApiPort::respond(const OpenCall& open, HttpResponse response, host::RequestResult result) {
    pending_.requests().answered(open.call, open.level, result, open.began);
    response.is_last = stopping_();
    open.answer(response);
}

}  // namespace ashlar::server
