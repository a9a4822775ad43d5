// One HTTP connection: reads a request, sends its response, then reads the next. Loop only.
//
// Where `security.mode` is required, only /health and /ready are for everybody who speaks TLS: load balancers and
// probes have no certificate.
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

namespace ashlar::host {

class HttpServer;

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
public:
    static constexpr Instant busy{INT64_MAX};

    HttpConnection(HttpServer& server, boost::asio::ip::tcp::socket socket);

    void start();
    /// `busy` while a request or its response is under way.
    Instant idle_since() const { return stage_ == Stage::idle || stage_ == Stage::ending ? since_ : busy; }
    /// Whether closing the connection now would lose no request.
    bool can_make_room() const;
    /// nullptr: not encrypted.
    const ProvenPeer* peer() const { return tls_ ? &tls_->peer() : nullptr; }
    /// Closes the connection if a time limit has passed.
    void sweep(Instant now);
    void close();

private:
    enum class Stage : std::uint8_t { idle, request, reply, ending };
    using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;

    void enter(Stage stage);
    void find_protocol();
    void shaken(std::unique_ptr<TlsSession> session);
    template <class Then>
    void receive(Then then);
    void read();
    void take_records(View received);
    void tell(View what);
    void take_input();
    std::optional<HttpResponse> fault() const;
    std::optional<Error> refusal() const;
    void answer();
    void say_continue();
    void refuse(const HttpResponse& why);
    void send(const HttpResponse& response, bool keep);
    void write(Bytes text, std::function<void()> then);
    void end();
    void discard();

    HttpServer& server_;
    boost::asio::ip::tcp::socket socket_;
    boost::asio::ip::address from_;  ///< the socket no longer knows it once the other side has gone
    port::User user_;
    std::shared_ptr<Handshake> handshake_;  ///< under way: the socket is its own
    std::unique_ptr<TlsSession> tls_;       ///< nullptr: plain
    std::optional<Parser> parser_;
    Bytes received_;              ///< what was read last
    Bytes in_;                    ///< received, not parsed yet; bounded by the limit of the header and one read
    Bytes out_;                   ///< the response that is being sent
    bool is_continued_ = false;   ///< the client knows that its body is awaited
    bool sends_no_more_ = false;  ///< with TLS: the client has ended its side, and may wait for an answer
    Stage stage_ = Stage::idle;
    Instant since_;               ///< when the stage began
    bool has_been_used_ = false;  ///< the first byte of a request has been read
    bool closed_ = false;
};

}  // namespace ashlar::host
