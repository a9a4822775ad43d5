// The life cycle of a connection, and its responses. http_connection_request.cc reads the requests.
#include "server/http/http_connection.h"

#include <algorithm>

#include "kit/text.h"
#include "server/http/response_text.h"

namespace ashlar::server {

using host::CloseReason;

/// Responses up to this size are sent together at the end of the turn, so that a client with many connections, such as
/// a proxy, is woken up once instead of for each response.
constexpr std::size_t batched_response_bytes = 16 * 1024;
/// The time limit for each stage of a surplus connection, so that it soon makes room for the next.
constexpr Duration surplus_stage_time = seconds(2);
/// A client that has closed only its sending side still gets the response to a call that turns out not to have to wait.
constexpr Duration half_close_grace = milliseconds(250);

HttpConnection::HttpConnection(HttpServer& server, boost::asio::ip::tcp::socket socket,
                               const boost::asio::ip::address& from, bool is_surplus)
    : server_(server),
      new_socket_(std::move(socket)),
      from_(from),
      stream_(server.streams(), *this),
      since_(server.now()),
      is_surplus_(is_surplus) {
    boost::system::error_code ignored;
    new_socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
    user_.address = from_.to_string();
}

void HttpConnection::enter(Stage stage) {
    const bool was_idle = is_idle();
    stage_ = stage;
    since_ = server_.now();
    if (was_idle || is_idle()) server_.relist(*this, was_idle);
}

bool HttpConnection::can_make_room() {
    if (is_surplus_) return false;
    if (stage_ == Stage::ending) return true;
    if (is_behind_ || (!has_been_used_ && server_.now() - since_ < server_.limits().first_request)) return false;
    const host::FirstByte next =
        host::first_byte(stream_.is_open() ? stream_.descriptor() : new_socket_.native_handle());
    return next == host::FirstByte::none || next == host::FirstByte::ended;
}

void HttpConnection::start() {
    if (server_.security_mode() == host::SecurityMode::off) return open_stream(nullptr);
    new_socket_.async_wait(boost::asio::ip::tcp::socket::wait_read,
                           [self = shared_from_this()](const boost::system::error_code& error) {
                               if (self->closed_) return;
                               if (error) return self->close(CloseReason::error);
                               self->find_protocol();
                           });
}

void HttpConnection::find_protocol() {
    if (host::first_byte(new_socket_.native_handle()) != host::FirstByte::tls) return open_stream(nullptr);
    enter(Stage::request);
    host::PortSecurity& security = *server_.security();
    handshake_ = security.handshakes().begin(
        new_socket_, security.keys(),
        [self = shared_from_this()](std::unique_ptr<host::TlsSession> session, const std::string& why) {
            self->handshake_.reset();
            if (!session) {
                self->log_warning(why);
                return self->close(CloseReason::tls_failed);
            }
            port::User user = self->server_.security()->encrypted(session->peer(), self->from_);
            if (self->server_.gate() == nullptr) self->user_ = std::move(user);
            self->enter(Stage::idle);
            self->open_stream(std::move(session));
        },
        server_.gate() == nullptr ? host::TlsSession::Side::accepts : host::TlsSession::Side::accepts_anybody);
}

void HttpConnection::open_stream(std::unique_ptr<host::TlsSession> session) {
    if (!stream_.open(new_socket_, std::move(session))) return close(CloseReason::error);
    advance_later();
}

void HttpConnection::log_warning(View what) {
    if (server_.security() != nullptr) server_.security()->log_connection_warning(from_, server_.name(), what);
}

void HttpConnection::socket_ready(std::uint32_t events) {
    const std::shared_ptr<HttpConnection> self = shared_from_this();
    stream_.note_events(events);
    if (stage_ == Stage::handling && (events & (EPOLLHUP | EPOLLERR)) != 0) return close(CloseReason::by_peer);
    cancel_wait_if_abandoned();
    advance();
}

void HttpConnection::cancel_wait_if_abandoned() {
    if (!on_abandoned_ || !stream_.has_hung_up() || server_.now() - since_ < half_close_grace) return;
    std::exchange(on_abandoned_, nullptr)();
    refuse(400, "the wait was cancelled, because the client closed its sending side: keep the connection open");
}

void HttpConnection::advance() {
    if (closed_) return;
    if (const std::size_t unsent = stream_.unsent_bytes(); unsent != 0) {
        if (!stream_.flush()) return close(CloseReason::error);
        if (stage_ == Stage::reply && stream_.unsent_bytes() < unsent) continue_response();
    } else if (stage_ == Stage::ending) {
        if (!stream_.discard_input() || stream_.has_input_ended()) return close(CloseReason::by_peer);
    } else if (stage_ == Stage::idle || stage_ == Stage::request) {
        receive_request();
    }
    advance_later();
}

/// Queues the next step if there is input that the reactor will not report again.
void HttpConnection::advance_later() {
    if (closed_ || is_posted_ || stage_ == Stage::handling || stream_.unsent_bytes() != 0) return;
    if (!is_behind_ && !stream_.may_have_input() && !stream_.has_input_ended()) return;
    is_posted_ = true;
    server_.streams().reactor.post([self = shared_from_this()] {
        self->is_posted_ = false;
        self->advance();
    });
}

/// Handlers may respond from within a step of the node, so this function must not start the next request itself.
void HttpConnection::respond(const HttpResponse& response, bool keeps_open) {
    const auto& request = parser_->get();
    Bytes text = response_text(response, {server_.date(), request.method() != boost::beast::http::verb::head,
                                          keeps_open, request.version() < 11});
    parser_.reset();
    on_abandoned_ = nullptr;
    keeps_open_ = keeps_open;
    enter(Stage::reply);
    if (!stream_.queue(std::move(text))) return close(CloseReason::error);
    if (stream_.queued_bytes() <= batched_response_bytes) return server_.advance_at_turn_end(shared_from_this());
    if (!stream_.flush()) return close(CloseReason::error);
    continue_response();
    advance_later();
}

/// Accounts for the part of the response that has not been sent, and moves on if there is none.
void HttpConnection::continue_response() {
    since_ = server_.now();
    server_.charge_response(reserved_, stream_.queued_bytes());
    if (stream_.unsent_bytes() != 0) return;
    if (!keeps_open_) return end();
    is_behind_ = !in_.empty();
    enter(Stage::idle);
}

/// Shuts down the sending side and waits for the client to close. Closing a socket with unread input would reset the
/// connection, and the client could lose the response.
void HttpConnection::end() {
    is_behind_ = false;
    Bytes().swap(in_);
    enter(Stage::ending);
    stream_.shut_down_sending();
}

void HttpConnection::sweep(Instant now, Duration stalled) {
    cancel_wait_if_abandoned();
    if (closed_) return;
    if (!is_idle() || is_surplus_) since_ = std::min(since_ + stalled, now);
    const HttpLimits& limits = server_.limits();
    const Duration age = now - since_;
    if (is_surplus_ && age > surplus_stage_time) return close(CloseReason::refused);
    if (stage_ == Stage::idle && age > limits.idle) return close(CloseReason::idle);
    if (stage_ == Stage::handling && age > limits.reply + limits.handler) return close(CloseReason::reply_timeout);
    if (stage_ == Stage::reply && age > limits.reply) return close(CloseReason::reply_timeout);
    if (stage_ == Stage::ending && age > limits.request) return close(CloseReason::refused);
    if (stage_ != Stage::request || age <= limits.request) return;
    if (!parser_) return close(CloseReason::handshake_timeout);
    refuse(408, kit::text("the request did not arrive completely within ", limits.request.us / 1000, " ms"));
}

void HttpConnection::close(CloseReason why) {
    if (closed_) return;
    closed_ = true;
    // A response to a client that has already closed the connection causes a reset.
    if (why == CloseReason::error && stream_.has_hung_up()) why = CloseReason::by_peer;
    if (handshake_) handshake_->abandon();
    boost::system::error_code ignored;
    new_socket_.close(ignored);
    if (stage_ == Stage::idle && stream_.is_open() && stream_.unsent_bytes() == 0) stream_.shut_down_sending();
    stream_.close();
    if (on_abandoned_) {
        std::exchange(on_abandoned_, nullptr)();
        parser_.reset();  // The handler keeps this object alive, but the body is no longer charged to the budget.
    }
    server_.charge_response(reserved_, 0);
    server_.closed(*this, why);
}

}  // namespace ashlar::server
