// Tests HTTPS with a client that closes its sending side right after its requests.
#include <gtest/gtest.h>

#include <boost/asio/write.hpp>
#include <thread>

#include "host/metrics/metrics.h"
#include "server/http/http_server.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;
using test::TlsClient;

class Quiet final : public Log {
    void write(LogLevel, View) noexcept override {}
};

class HttpsTest : public ::testing::Test {
protected:
    HttpsTest() {
        security_.use(SecurityMode::required, *TlsKeys::from_bundle(test::bundle_of(node_, authority_)));
        port_ = parse_address(*server_.bind(*parse_address("127.0.0.1:0")))->port;
        EXPECT_TRUE(server_.serve().has_value());
        reactor_.on_wake([this] { reactor_.stop(); });
        loop_ = std::thread([this] { reactor_.run(); });
    }
    ~HttpsTest() override {
        reactor_.wake();
        loop_.join();
    }

    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
    Identity node_ = test::make_identity(Role::node, "node1", &authority_);
    Identity shop_ = test::make_identity(Role::client, "shop", &authority_);
    Reactor reactor_;
    Quiet log_;
    Metrics meter_;
    PortSecurity security_{reactor_, log_};
    server::HttpServer server_{reactor_,
                               meter_,
                               [](View path) {
                                   return server::HttpResponse{200, std::string(path)};
                               },
                               {},
                               &security_};
    std::uint16_t port_ = 0;
    std::thread loop_;
};

TEST_F(HttpsTest, AClientThatHalfClosesAfterItsRequestsGetsTheResponses) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::socket socket(io);
    socket.connect({boost::asio::ip::address_v4::loopback(), port_});
    Bytes piece(16'384, '\0');
    boost::system::error_code ended;
    const auto receive = [&] { return View(piece).substr(0, socket.read_some(boost::asio::buffer(piece), ended)); };
    TlsClient client(&shop_);
    Bytes out = client.shake();
    while (!client.is_done()) {
        boost::asio::write(socket, boost::asio::buffer(out));
        out = client.shake(receive());
    }
    out += client.write("GET /a HTTP/1.1\r\nHost: h\r\n\r\nGET /b HTTP/1.1\r\nHost: h\r\n\r\n");
    SSL_shutdown(client.session());
    out += client.sent();
    boost::asio::write(socket, boost::asio::buffer(out));
    Bytes answers;
    while (!ended) answers += client.read(receive());
    EXPECT_NE(answers.find("\r\n\r\n/a"), Bytes::npos) << answers;
    EXPECT_TRUE(answers.ends_with("\r\n\r\n/b")) << answers;
    EXPECT_NE(SSL_get_shutdown(client.session()) & SSL_RECEIVED_SHUTDOWN, 0) << "the server ends its side, too";
}

}  // namespace
}  // namespace ashlar::host
