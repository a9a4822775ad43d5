// One HTTP connection, which reads a request, sends the response and then reads the next request. Use the class only on
// the event loop.
//
// A request is admitted or rejected by its header alone, before any of its body is stored. Asio owns the socket until
// the protocol is known and a TLS handshake is complete. After that the reactor watches it, which costs less.
//
// With `security.mode: required`, a TLS client without a certificate may request only /health, /ready and /caught-up,
// because load balancers and probes have no certificate. A server with an HttpGate ignores certificates.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cstdint>
#include <memory>
#include <optional>

#include "host/api/close_reason.h"
#include "host/security/handshakes.h"
#include "port/user.h"
#include "server/http/http_server.h"

namespace ashlar::server {

class HttpConnection final : public std::enable_shared_from_this<HttpConnection>, private host::SocketEvents {
public:
    HttpConnection(HttpServer& server, boost::asio::ip::tcp::socket socket, const boost::asio::ip::address& from,
                   bool is_surplus);

    void start();
    /// Takes one step, which reads the socket at most once and starts at most one request, so that no client can occupy
    /// the event loop.
    void advance();
    /// Whether no request or response is in progress.
    bool is_idle() const { return stage_ == Stage::idle || stage_ == Stage::ending; }
    /// Whether the connection is beyond the server's limits. It then lasts for one request, and a POST is rejected.
    bool is_surplus() const { return is_surplus_; }
    /// When the connection became idle, if it is.
    Instant since() const { return since_; }
    /// Whether closing this idle connection now would lose no request.
    bool can_make_room();
    const boost::asio::ip::address& address() const { return from_; }
    /// Returns nullptr if the connection is not encrypted.
    const host::ProvenPeer* peer() const { return stream_.tls() != nullptr ? &stream_.tls()->peer() : nullptr; }
    HttpStream& stream() { return stream_; }
    /// Ends the request or the connection if a time limit has passed. `stalled` is how long the event loop was stalled
    /// since the last sweep, which does not count against the client.
    void sweep(Instant now, Duration stalled);
    void close(host::CloseReason why);

    HttpServer::Connections::iterator position;  ///< The connection's place in one of the server's lists.

private:
    enum class Stage : std::uint8_t { idle, request, handling, reply, ending };
    using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;

    void enter(Stage stage);
    void find_protocol();
    void open_stream(std::unique_ptr<host::TlsSession> session);
    void socket_ready(std::uint32_t events) override;
    void advance_later();
    void log_warning(View what);

    void receive_request();
    Duration time_in_socket() const;
    void parse_input();
    bool begin_request();
    bool parse_piece();
    bool admit_request();
    std::optional<HttpResponse> read_header();
    std::optional<HttpResponse> check_method() const;
    std::optional<HttpResponse> check_certificate();
    bool reserve_memory(std::size_t bytes);
    bool reserve_body(std::size_t bytes);
    void dispatch();
    void cancel_wait_if_abandoned();

    void refuse(unsigned status, View message) { respond(server_.error_response(status, message), false); }
    void respond(const HttpResponse& response, bool keeps_open);
    void continue_response();
    void end();

    HttpServer& server_;
    boost::asio::ip::tcp::socket new_socket_;  ///< Holds the socket until stream_ takes it over.
    boost::asio::ip::address from_;
    port::User user_;
    std::shared_ptr<host::Handshake> handshake_;  ///< Set during the TLS handshake, which then uses new_socket_.
    HttpStream stream_;
    std::optional<Parser> parser_;
    std::function<void()> on_abandoned_;
    HttpRequest request_;           ///< Views into parser_, from the end of the header until the response.
    std::string path_;              ///< The request's path, if it had to be decoded.
    std::size_t header_bytes_ = 0;  ///< How much of the header parser_ has consumed.
    Bytes in_;                      ///< Received bytes that have not been parsed. At most a header plus one read.
    std::size_t reserved_ = 0;      ///< The memory of the body or the response that is charged to the server.
    Stage stage_ = Stage::idle;
    Instant since_;               ///< When the current stage began, or when the response last made progress.
    bool has_been_used_ = false;  ///< Whether the first byte of any request has been read.
    bool is_behind_ = false;      ///< in_ may hold a pipelined request, which is parsed before the next read.
    bool is_posted_ = false;      ///< A call of advance() is queued.
    bool keeps_open_ = true;      ///< Another request may follow the current response.
    bool closed_ = false;
    const bool is_surplus_;
};

}  // namespace ashlar::server
