// Reads a connection's requests, checks them and passes them to the server's handlers.
#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/verb.hpp>

#include "host/net/receive_age.h"
#include "host/os/clocks.h"
#include "kit/text.h"
#include "server/http/http_connection.h"
#include "server/http/request_target.h"

namespace ashlar::server {
namespace {

namespace http = boost::beast::http;

/// A larger input buffer is freed once it is empty.
constexpr std::size_t kept_input_bytes = 4096;

View view_of(boost::beast::string_view text) {
    return {text.data(), text.size()};
}

bool is_for_everybody(View path) {
    return path == "/health" || path == "/ready" || path == "/caught-up";
}

/// Returns the member that holds this header field, or nullptr if handlers do not use the field.
View* member_for(const http::fields::value_type& field, HttpRequest& request) {
    switch (field.name()) {
        case http::field::host:
            return &request.host;
        case http::field::origin:
            return &request.origin;
        case http::field::content_type:
            return &request.content_type;
        case http::field::authorization:
            return &request.authorization;
        case http::field::user_agent:
            return &request.user_agent;
        case http::field::content_encoding:
            return &request.content_encoding;
        case http::field::if_match:
            return &request.if_match;
        case http::field::if_none_match:
            return &request.if_none_match;
        default:
            if (boost::beast::iequals(field.name_string(), "Idempotency-Key")) return &request.idempotency_key;
            if (boost::beast::iequals(field.name_string(), "traceparent")) return &request.traceparent;
            return boost::beast::iequals(field.name_string(), "Sec-Fetch-Site") ? &request.fetch_site : nullptr;
    }
}

}  // namespace

void HttpConnection::receive_request() {
    if (!std::exchange(is_behind_, false)) {
        if (stream_.has_input_ended()) {
            end();
            return close(host::CloseReason::by_peer);
        }
        if (!stream_.may_have_input()) return;
        if (!stream_.read(in_)) return close(host::CloseReason::error);
    }
    parse_input();
}

/// Returns how long the latest bytes waited in the socket before this turn of the event loop, if that was stalled.
Duration HttpConnection::time_in_socket() const {
    const host::StallWatch& stalls = server_.streams().reactor.stalls();
    if (!stalls.may_have_backlog() || stalls.backlog_age().us == 0) return {};
    const Duration age = host::receive_age(stream_.descriptor()) - (host::steady_now() - server_.now());
    return std::clamp(age, Duration{0}, stalls.backlog_age());
}

/// Parses what has arrived, and dispatches the request if it is complete.
void HttpConnection::parse_input() {
    if (!parser_ && !begin_request()) return;
    while (!in_.empty() && !parser_->is_done())
        if (!parse_piece()) return;
    if (in_.empty() && in_.capacity() > kept_input_bytes) Bytes().swap(in_);
    if (parser_->is_done()) dispatch();
}

/// Returns false if the next request has not begun to arrive.
bool HttpConnection::begin_request() {
    // Skip empty lines, because some clients send an extra line break after a body.
    in_.erase(0, std::min(in_.find_first_not_of("\r\n"), in_.size()));
    if (in_.empty()) return false;
    has_been_used_ = true;
    enter(Stage::request);
    header_bytes_ = 0;
    parser_.emplace();
    parser_->header_limit(static_cast<std::uint32_t>(server_.limits().header_bytes));
    parser_->body_limit(server_.limits().body_bytes);
    return true;
}

/// Passes the beginning of the input to the parser. Returns false if the request was rejected or needs more input.
bool HttpConnection::parse_piece() {
    const HttpLimits& limits = server_.limits();
    const bool is_header = !parser_->is_header_done();
    // Limiting the piece also limits chunk headers and trailers, which the parser would await for ever.
    const std::size_t room = limits.header_bytes - (is_header ? header_bytes_ : 0);
    const bool is_full = in_.size() >= room;
    boost::system::error_code error;
    const std::size_t used = parser_->put(boost::asio::buffer(in_, room), error);
    in_.erase(0, used);
    if (is_header) header_bytes_ += used;
    const bool needs_more = error == http::error::need_more;
    if (error == http::error::header_limit || (needs_more && is_full && is_header)) {
        refuse(431, kit::text("the request header is larger than ", limits.header_bytes,
                              " bytes. If cookies are the cause, delete the cookies for this host, or use another "
                              "name or address of the node"));
    } else if (error == http::error::body_limit) {
        refuse(413, kit::text("the request body is larger than ", limits.body_bytes, " bytes"));
    } else if (error && (!needs_more || (is_full && used == 0))) {
        if (host::begins_tls(in_)) log_warning(host::PortSecurity::no_tls);
        refuse(400, "malformed HTTP request");
    } else if (is_header) {
        return parser_->is_header_done() && admit_request();
    } else {
        return reserve_body(parser_->get().body().size()) && used != 0;
    }
    return false;
}

/// Decides on a request whose header is complete. Returns false if it was rejected.
bool HttpConnection::admit_request() {
    const HttpGate* gate = server_.gate();
    std::optional<HttpResponse> refusal = read_header();
    if (!refusal && gate != nullptr && !stream_.tls() && server_.security_mode() == host::SecurityMode::required)
        refusal = server_.error_response(400, "this port requires TLS: use a URL that begins with https://");
    if (!refusal && is_surplus_ && request_.is_post)
        refusal = server_.error_response(429,
                                         "the node has no room for another connection (limits.connections or "
                                         "limits.connections_per_address): try again");
    if (!refusal) refusal = gate != nullptr ? gate->admit(request_, user_) : check_method();
    if (!refusal && !request_.is_post && !parser_->is_done())
        refusal = server_.error_response(413, "this request must not have a body");
    if (!refusal && gate == nullptr) refusal = check_certificate();
    if (refusal) {
        respond(*refusal, false);
        return false;
    }
    if (parser_->is_done()) return true;
    if (!reserve_body(static_cast<std::size_t>(parser_->content_length().value_or(0)))) return false;
    parser_->eager(true);
    const auto& request = parser_->get();
    if (!in_.empty() || request.version() < 11 || !boost::beast::iequals(request[http::field::expect], "100-continue"))
        return true;
    if (!stream_.queue("HTTP/1.1 100 Continue\r\n\r\n") || !stream_.flush()) close(host::CloseReason::error);
    return !closed_;
}

/// Fills in request_. Returns an error response if the header violates the protocol.
std::optional<HttpResponse> HttpConnection::read_header() {
    const auto& request = parser_->get();
    request_ = {};
    std::size_t hosts = 0, authorizations = 0, codings = 0;
    for (const auto& field : request) {
        if (field.name() == http::field::host) ++hosts;
        if (field.name() == http::field::authorization) ++authorizations;
        if (field.name() == http::field::transfer_encoding) ++codings;
        if (field.name() == http::field::content_encoding && boost::beast::iequals(field.value(), "identity")) continue;
        View* member = member_for(field, request_);
        if (member != nullptr && member->empty()) *member = view_of(field.value());
    }
    const auto target = read_target(view_of(request.target()));
    if (!target) return server_.error_response(400, "the request target must begin with a slash or http://");
    if (hosts > 1 || (hosts == 0 && request.version() >= 11))
        return server_.error_response(
            400, kit::text("a request must have exactly one Host header, but this one has ", hosts));
    if (!is_valid_host(request_.host)) return server_.error_response(400, "the Host header is not a host and a port");
    if (authorizations > 1) return server_.error_response(400, "a request must not have several Authorization headers");
    if (codings != 0 && request.version() < 11)
        return server_.error_response(400, "HTTP/1.0 has no Transfer-Encoding: send a Content-Length");
    // The parser assumes that such a request has no body, and would take the body for the next request.
    if (codings != 0 && !parser_->chunked()) return server_.error_response(400, "Transfer-Encoding must be chunked");
    if (codings > 1 || (codings == 1 && !boost::beast::iequals(request[http::field::transfer_encoding], "chunked")))
        return server_.error_response(501, "chunked is the only supported Transfer-Encoding");
    request_.is_post = request.method() == http::verb::post;
    request_.is_get = request.method() == http::verb::get || request.method() == http::verb::head;
    request_.path = normalise_path(target->path, path_);
    request_.query = target->query;
    if (!target->host.empty()) request_.host = target->host;
    request_.user = &user_;
    request_.on_abandoned = &on_abandoned_;
    request_.reserve_memory = [this](std::size_t bytes) { return reserve_memory(bytes); };
    return std::nullopt;
}

std::optional<HttpResponse> HttpConnection::check_method() const {
    const bool is_api = request_.path.starts_with("/api/");
    if (request_.is_get || (request_.is_post && is_api)) return std::nullopt;
    HttpResponse out =
        server_.error_response(405, is_api ? "only GET, HEAD and POST are allowed" : "only GET and HEAD are allowed");
    out.headers = is_api ? "Allow: GET, HEAD, POST\r\n" : "Allow: GET, HEAD\r\n";
    return out;
}

/// Identifies the client by its certificate. Returns an error response if it needs one and has none that is valid.
std::optional<HttpResponse> HttpConnection::check_certificate() {
    const host::TlsSession* tls = stream_.tls();
    host::PortSecurity* security = server_.security();
    if (server_.security_mode() == host::SecurityMode::required && !(tls && is_for_everybody(request_.path))) {
        const port::Objection why = !tls                      ? port::Objection(host::PortSecurity::tls_only())
                                    : tls->peer().is_proven() ? security->revoked(*tls)
                                                              : port::Objection(security->without_proof(tls->peer()));
        if (why) {
            log_warning(why->error.detail);
            return server_.error_response(tls ? 403 : 400, why->error.detail);
        }
    }
    if (tls) user_ = security->user_of(*tls, from_);
    return std::nullopt;
}

bool HttpConnection::reserve_memory(std::size_t bytes) {
    return bytes <= reserved_ || server_.charge_body(reserved_, bytes);
}

/// Rejects the request and returns false if the server has no memory for a body of this size.
bool HttpConnection::reserve_body(std::size_t bytes) {
    if (reserve_memory(bytes)) return true;
    refuse(429, kit::text("the node has no memory for a request body of ", bytes,
                          " bytes at the moment (limits.buffer_bytes): try again, or send smaller requests"));
    return false;
}

void HttpConnection::dispatch() {
    request_.body = parser_->get().body();
    request_.unread = time_in_socket();
    enter(Stage::handling);
    server_.answer(request_, [self = shared_from_this(),
                              keep = parser_->keep_alive() && !is_surplus_](const HttpResponse& response) {
        if (!self->closed_) self->respond(response, keep && !response.is_last);
    });
}

}  // namespace ashlar::server
