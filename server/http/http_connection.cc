#include "server/http/http_connection.h"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/verb.hpp>

#include "host/net/bound_port.h"
#include "kit/text.h"
#include "server/http/http_server.h"
#include "server/http/request_target.h"
#include "server/http/response_text.h"

namespace ashlar::server {
namespace {

namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::size_t read_bytes = 2048;

View view_of(boost::beast::string_view text) {
    return {text.data(), text.size()};
}

bool is_for_everybody(View path) {
    return path == "/health" || path == "/ready" || path == "/caught-up";
}

}  // namespace

HttpConnection::HttpConnection(HttpServer& server, boost::asio::ip::tcp::socket socket)
    : server_(server), socket_(std::move(socket)), since_(server.now()) {
    error_code ignored;
    socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
    from_ = host::remote_address(socket_, ignored);
    user_.address = from_.to_string();
}

void HttpConnection::enter(Stage stage) {
    if (stage == stage_) return;
    stage_ = stage;
    since_ = server_.now();
    has_been_used_ = true;
}

bool HttpConnection::can_make_room() const {
    if (stage_ != Stage::idle) return stage_ == Stage::ending;
    if (!has_been_used_ && server_.now() - since_ < server_.limits().first_request) return false;
    error_code ignored;
    return socket_.available(ignored) == 0;
}

void HttpConnection::start() {
    if (server_.security_mode() == host::SecurityMode::off) return read();
    socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, [self = shared_from_this()](const error_code& error) {
        if (self->closed_) return;
        if (error) return self->close();
        self->find_protocol();
    });
}

void HttpConnection::find_protocol() {
    enter(Stage::request);
    host::PortSecurity& security = *server_.security();
    if (host::first_byte(socket_.native_handle()) != host::FirstByte::tls) return read();
    handshake_ = security.handshakes().begin(
        socket_, security.keys(),
        [self = shared_from_this()](std::unique_ptr<host::TlsSession> session, const std::string& why) {
            self->handshake_.reset();
            if (!session) self->tell(why);
            if (!session) return self->close();
            self->handshake_ended(std::move(session));
        });
}

void HttpConnection::handshake_ended(std::unique_ptr<host::TlsSession> session) {
    tls_ = std::move(session);
    user_ = server_.security()->encrypted(tls_->peer(), from_);
    decrypt_input({});
}

void HttpConnection::tell(View what) {
    if (server_.security() != nullptr) server_.security()->log_connection_warning(from_, "http", what);
}

void HttpConnection::decrypt_input(View received) {
    Bytes& plain = server_.plain_scratch();
    const host::TlsSession::Plain got = tls_->read(received, plain);
    in_.append(plain, 0, got.bytes);
    if (got.failed) return close();
    sends_no_more_ = got.ended;
    if (got.bytes == 0) return read();
    parse_input();
}

/// Reads from the socket and passes the bytes to `then`, unless the connection ends first.
template <class Then>
void HttpConnection::receive(Then then) {
    received_.resize(read_bytes);
    auto arrived = [self = shared_from_this(), then](const error_code& error, std::size_t got) {
        if (self->closed_) return;
        if (error) return self->close();
        then(View(self->received_).substr(0, got));
    };
    socket_.async_read_some(boost::asio::buffer(received_), std::move(arrived));
}

void HttpConnection::read() {
    if (sends_no_more_) return end();
    receive([this](View bytes) {
        if (tls_) return decrypt_input(bytes);
        in_.append(bytes);
        parse_input();
    });
}

/// Answers the next request if it is complete, and otherwise reads more.
void HttpConnection::parse_input() {
    // Skip empty lines, because some clients send an extra line break after a body.
    if (!parser_) in_.erase(0, std::min(in_.find_first_not_of("\r\n"), in_.size()));
    if (in_.empty() && !parser_) {
        enter(Stage::idle);
        return read();
    }
    enter(Stage::request);
    if (!parser_) {
        parser_.emplace();
        parser_->header_limit(static_cast<std::uint32_t>(server_.limits().header_bytes));
        parser_->body_limit(server_.limits().body_bytes);
        parser_->eager(true);
    }
    error_code error;
    in_.erase(0, parser_->put(boost::asio::buffer(in_), error));
    const HttpLimits& limits = server_.limits();
    if (error == http::error::header_limit)
        return refuse({431, kit::text("the request header is larger than ", limits.header_bytes,
                                      " bytes. If cookies are the cause, delete the cookies for this host, or use "
                                      "another name or address of the node\n")});
    if (error == http::error::body_limit)
        return refuse({413, kit::text("the request body is larger than ", limits.body_bytes, " bytes\n")});
    if (error && error != http::error::need_more) {
        if (host::begins_tls(in_)) tell(host::PortSecurity::no_tls);
        return refuse({400, "malformed HTTP request\n"});
    }
    if (!parser_->is_header_done()) return read();
    if (const auto why = fault()) return refuse(*why);
    if (parser_->is_done()) return answer();
    is_continued_ ? read() : send_continue();
}

/// Returns an error response if the request's header alone makes it invalid.
std::optional<HttpResponse> HttpConnection::fault() const {
    const auto& request = parser_->get();
    const auto target = read_target(view_of(request.target()));
    const bool is_api = target && target->path.starts_with("/api/"), is_post = request.method() == http::verb::post;
    if (request.method() != http::verb::get && request.method() != http::verb::head && !(is_post && is_api)) {
        HttpResponse out{405, is_api ? "only GET, HEAD and POST are allowed\n" : "only GET and HEAD are allowed\n"};
        out.headers = is_api ? "Allow: GET, HEAD, POST\r\n" : "Allow: GET, HEAD\r\n";
        return out;
    }
    if (!target) return HttpResponse{400, "the request target must begin with a slash or http://\n"};
    const std::size_t hosts = request.count(http::field::host);
    if (hosts > 1 || (hosts == 0 && request.version() >= 11))
        return HttpResponse{400,
                            kit::text("a request must have exactly one Host header, but this one has ", hosts, "\n")};
    if (!is_post && (!parser_->is_done() || !request.body().empty()))
        return HttpResponse{413, "this request must not have a body\n"};
    return std::nullopt;
}

/// Sends 100 Continue if the client waits for that before it sends the body, and then reads the body.
void HttpConnection::send_continue() {
    is_continued_ = true;
    if (!boost::beast::iequals(parser_->get()[http::field::expect], "100-continue") || !parser_->get().body().empty())
        return read();
    write("HTTP/1.1 100 Continue\r\n\r\n", [this] { read(); });
}

/// Returns why the client is not authenticated, or nothing if it is or no authentication is required.
std::optional<Error> HttpConnection::refusal() const {
    if (server_.security_mode() != host::SecurityMode::required) return std::nullopt;
    if (!tls_) return host::PortSecurity::tls_only();
    host::PortSecurity& security = *server_.security();
    return tls_->peer().is_proven() ? security.revoked(*tls_) : security.without_proof(tls_->peer());
}

void HttpConnection::answer() {
    const auto& request = parser_->get();
    const bool keep = parser_->keep_alive();
    const RequestTarget target = *read_target(view_of(request.target()));
    if (const auto why = refusal(); why && !(tls_ && is_for_everybody(target.path))) {
        tell(why->detail);
        return refuse({tls_ ? 403U : 400U, why->detail + "\n"});
    }
    if (tls_) user_ = server_.security()->user_of(*tls_, from_);
    const auto header = [&](auto name) { return view_of(request[name]); };
    const HttpRequest asked{request.method() == http::verb::post,
                            target.path,
                            target.query,
                            request.body(),
                            target.host.empty() ? header(http::field::host) : target.host,
                            header(http::field::origin),
                            header("Sec-Fetch-Site"),
                            header(http::field::content_type),
                            header(http::field::authorization),
                            &user_};
    enter(Stage::reply);
    server_.answer(asked, [self = shared_from_this(), keep](const HttpResponse& response) {
        if (!self->closed_) self->send(response, keep && !response.is_last);
    });
}

/// Sends an error response and closes the connection, without reading further requests.
void HttpConnection::refuse(const HttpResponse& why) {
    send(why, false);
}

void HttpConnection::send(const HttpResponse& response, bool keep) {
    enter(Stage::reply);
    const auto& request = parser_->get();
    Bytes out =
        response_text(response, {server_.date(), request.method() != http::verb::head, keep, request.version() < 11});
    parser_.reset();
    is_continued_ = false;
    write(std::move(out), [this, keep] { keep ? parse_input() : end(); });
}

/// Sends `text` and then calls `then`, unless the connection ends first.
void HttpConnection::write(Bytes text, std::function<void()> then) {
    out_ = std::move(text);
    if (tls_) {
        Bytes records;
        if (!tls_->write(out_, records)) return close();
        out_.swap(records);
    }
    boost::asio::async_write(socket_, boost::asio::buffer(out_),
                             [self = shared_from_this(), then = std::move(then)](const error_code& error, std::size_t) {
                                 if (self->closed_) return;
                                 if (error) return self->close();
                                 Bytes().swap(self->out_);
                                 then();
                             });
}

/// Shuts down the sending side and waits for the client to close. Closing a socket with unread input would reset the
/// connection, and the client could lose the response.
void HttpConnection::end() {
    enter(Stage::ending);
    if (tls_) host::send_close_notify(*tls_, socket_.native_handle());
    error_code ignored;
    socket_.shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
    discard();
}

void HttpConnection::discard() {
    receive([this](View) { discard(); });
}

void HttpConnection::sweep(Instant now) {
    const HttpLimits& limits = server_.limits();
    const Duration most = stage_ == Stage::idle ? limits.idle : stage_ == Stage::reply ? limits.reply : limits.request;
    if (now - since_ > most) close();
}

void HttpConnection::close() {
    if (closed_) return;
    closed_ = true;
    if (handshake_) handshake_->abandon();
    error_code ignored;
    socket_.close(ignored);
    server_.closed(*this);
}

}  // namespace ashlar::server
