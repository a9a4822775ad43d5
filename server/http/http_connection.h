// One HTTP connection, which reads a request, sends the response and then reads the next request. Use the class only on
// the event loop.
//
// With `security.mode: required`, a TLS client without a certificate may request only /health, /ready and /caught-up,
// because load balancers and probes have no certificate.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/security/handshakes.h"
#include "port/user.h"
#include "server/http/http_message.h"

namespace ashlar::server {

class HttpServer;

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
public:
    static constexpr Instant busy{INT64_MAX};

    HttpConnection(HttpServer& server, boost::asio::ip::tcp::socket socket);

    void start();
    /// Returns when the connection became idle, or `busy` while a request or its response is in progress.
    Instant idle_since() const { return stage_ == Stage::idle || stage_ == Stage::ending ? since_ : busy; }
    /// Whether closing the connection now would lose no request.
    bool can_make_room() const;
    /// Returns nullptr if the connection is not encrypted.
    const host::ProvenPeer* peer() const { return tls_ ? &tls_->peer() : nullptr; }
    /// Closes the connection if a time limit has passed.
    void sweep(Instant now);
    void close();

private:
    enum class Stage : std::uint8_t { idle, request, reply, ending };
    using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;

    void enter(Stage stage);
    void find_protocol();
    void handshake_ended(std::unique_ptr<host::TlsSession> session);
    template <class Then>
    void receive(Then then);
    void read();
    void decrypt_input(View received);
    void tell(View what);
    void parse_input();
    std::optional<HttpResponse> fault() const;
    std::optional<Error> refusal() const;
    void answer();
    void send_continue();
    void refuse(const HttpResponse& why);
    void send(const HttpResponse& response, bool keep);
    void write(Bytes text, std::function<void()> then);
    void end();
    void discard();

    HttpServer& server_;
    boost::asio::ip::tcp::socket socket_;
    boost::asio::ip::address from_;  ///< Cached, because the socket loses it once the peer has gone.
    port::User user_;
    std::shared_ptr<host::Handshake> handshake_;  ///< Set during the TLS handshake, which then uses the socket.
    std::unique_ptr<host::TlsSession> tls_;       ///< Null for a plaintext connection.
    std::optional<Parser> parser_;
    Bytes received_;              ///< The buffer of the latest read.
    Bytes in_;                    ///< Received bytes that have not been parsed. At most the header limit plus one read.
    Bytes out_;                   ///< The response that is being sent.
    bool is_continued_ = false;   ///< Any Expect: 100-continue of this request has been handled.
    bool sends_no_more_ = false;  ///< The client has sent close_notify, but may still await a response.
    Stage stage_ = Stage::idle;
    Instant since_;               ///< When the current stage began.
    bool has_been_used_ = false;  ///< Whether the first byte of any request has been read.
    bool closed_ = false;
};

}  // namespace ashlar::server
