// Tests the HTTP server on a real loopback port, with well-behaved and broken clients. Timeouts that must expire are
// set short, and no test measures time.
#include "server/http/http_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <thread>

#include "host/files/descriptor.h"
#include "host/metrics/metrics.h"
#include "kit/text.h"
#include "server/monitoring/starting_pages.h"
#include "server/systemd/start_progress.h"

namespace ashlar::server {
namespace {

class NoLog final : public Log {
    void write(LogLevel, View) noexcept override {}
};

class HttpServerTest : public ::testing::Test {
protected:
    void serve(HttpLimits limits = {}, HttpServer::Site site = {}) {
        server_.emplace(
            reactor_, meter_,
            [](View path) {
                return HttpResponse{200, std::string(path)};
            },
            limits);
        port_ = host::parse_address(*server_->bind(*host::parse_address("127.0.0.1:0")))->port;
        if (site) server_->also_serve(std::move(site));
        ASSERT_TRUE(server_->serve().has_value());
        run();
    }
    void run() {
        reactor_.on_wake([this] { reactor_.stop(); });
        loop_ = std::thread([this] { reactor_.run(); });
    }
    ~HttpServerTest() override {
        reactor_.wake();
        loop_.join();
    }
    host::FileDescriptor connect() const {
        host::FileDescriptor out(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        sockaddr_in at{};
        at.sin_family = AF_INET;
        at.sin_port = htons(port_);
        at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        EXPECT_EQ(::connect(out.get(), reinterpret_cast<sockaddr*>(&at), sizeof at), 0);
        return out;
    }
    static void send(const host::FileDescriptor& to, View text) {
        (void)::send(to.get(), text.data(), text.size(), MSG_NOSIGNAL);
    }
    /// Reads until the input ends with `end`, or until the server closes the connection.
    static std::string read(const host::FileDescriptor& from, View end) {
        std::string out;
        for (char c = 0; !out.ends_with(end) && ::recv(from.get(), &c, 1, 0) == 1;) out.push_back(c);
        return out;
    }

    host::Reactor reactor_;
    host::Metrics meter_;
    std::optional<HttpServer> server_;
    std::uint16_t port_ = 0;
    std::thread loop_;
};

TEST_F(HttpServerTest, AnswersPipelinedAndFragmentedRequestsInOrder) {
    serve();
    const host::FileDescriptor client = connect();
    send(client, "GET /a?b HTTP/1.1\r\nHost: h\r\n\r\nGET /c HTTP/1.1\r\nHo");
    const std::string first = read(client, "/a");
    EXPECT_TRUE(first.starts_with("HTTP/1.1 200 OK\r\n")) << first;
    EXPECT_NE(first.find("\r\nContent-Length: 2\r\n"), std::string::npos) << first;
    for (const char c : View("st: h\r\n\r\n")) send(client, View(&c, 1));
    EXPECT_TRUE(read(client, "/c").ends_with("\r\n\r\n/c"));
    send(client, "GET /last HTTP/1.0\r\n\r\n");
    EXPECT_TRUE(read(client, "until it is closed").ends_with("Connection: close\r\n\r\n/last"));
}

TEST_F(HttpServerTest, RejectsMalformedAndOversizedRequestsAndCloses) {
    serve();
    const std::string endless = "GET / HTTP/1.1\r\nA: " + std::string(70'000, 'a');
    for (const auto& [sent, status] : std::initializer_list<std::pair<View, View>>{
             {"\x16\x03\x01 noise\r\n\r\n", "400 "},
             {endless, "431 "},
             {"DELETE / HTTP/1.1\r\nHost: h\r\n\r\n", "405 "},
             {"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nhello", "405 "},
             {"GET / HTTP/1.1\r\n\r\n", "400 "},
             {"GET / HTTP/1.1\r\nHost: h\r\nHost: h\r\n\r\n", "400 "},
             {"GET / HTTP/1.0\r\nHost: h\r\nHost: evil\r\n\r\n", "400 "},
             {"GET health HTTP/1.1\r\nHost: h\r\n\r\n", "400 "},
             {"GET http:///health HTTP/1.1\r\nHost: h\r\n\r\n", "400 "},
             {"GET / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\nabc", "413 "}}) {
        const host::FileDescriptor client = connect();
        send(client, sent);
        EXPECT_EQ(read(client, "until it is closed").substr(9, 4), status);
    }
}

TEST_F(HttpServerTest, AcceptsLargeCookiesUpToTheHeaderLimit) {
    serve();
    const host::FileDescriptor client = connect();
    const View begins = "GET /a HTTP/1.1\r\nHost: localhost\r\n", ends = "\r\n\r\n";
    for (const std::size_t size : {9'000U, 40'000U}) {
        send(client, kit::text(begins, "Cookie: ", std::string(size, 'c'), ends));
        EXPECT_TRUE(read(client, "\r\n\r\n/a").starts_with("HTTP/1.1 200 ")) << size;
    }
    // A header of the maximum size, in a single field.
    const std::string most(http_header_bytes - View("GET / HTTP/1.0\r\nA:").size() - ends.size(), 'a');
    send(client, kit::text("GET / HTTP/1.0\r\nA:", most, ends));
    EXPECT_TRUE(read(client, "until it is closed").starts_with("HTTP/1.1 200 "));
}

TEST_F(HttpServerTest, HeadIsAnsweredAsGetIsButWithoutABody) {
    serve();
    const host::FileDescriptor client = connect();
    send(client, "HEAD /abc HTTP/1.1\r\nHost: h\r\n\r\nGET /d HTTP/1.1\r\nHost: h\r\n\r\n");
    const std::string head = read(client, "\r\n\r\n");
    EXPECT_NE(head.find("\r\nContent-Length: 4\r\n"), std::string::npos) << head;
    EXPECT_TRUE(read(client, "/d").starts_with("HTTP/1.1 200 "));
    send(client, "HEAD / HTTP/1.1\r\n\r\n");
    const std::string refusal = read(client, "until it is closed");
    EXPECT_TRUE(refusal.starts_with("HTTP/1.1 400 ")) << refusal;
    EXPECT_TRUE(refusal.ends_with("\r\n\r\n")) << refusal;
}

TEST_F(HttpServerTest, EveryResponseHasADateHeader) {
    serve();
    for (const View asked : {View("GET / HTTP/1.1\r\nHost: h\r\n\r\n"), View("GET / HTTP/1.1\r\n\r\n")}) {
        const host::FileDescriptor client = connect();
        send(client, asked);
        const std::string head = read(client, "\r\n\r\n");
        const std::size_t at = head.find("\r\nDate: ");
        ASSERT_NE(at, std::string::npos) << head;
        std::tm read{};
        const char* end = ::strptime(head.c_str() + at, "\r\nDate: %a, %d %b %Y %H:%M:%S GMT\r\n", &read);
        ASSERT_NE(end, nullptr) << head;
        EXPECT_NEAR(static_cast<double>(::timegm(&read)), static_cast<double>(std::time(nullptr)), 3'600);
    }
}

TEST_F(HttpServerTest, TheTargetMayBeAnAbsoluteUrl) {
    serve({}, [](const HttpRequest& request, const HttpServer::Answer& answer) {
        answer({200, kit::text(request.host, " ", request.path, " ", request.query, ".")});
        return true;
    });
    const host::FileDescriptor client = connect();
    for (const auto& [target, seen] :
         std::initializer_list<std::pair<View, View>>{{"http://n1:7000/a/b?c=d", "n1:7000 /a/b c=d."},
                                                      {"HTTPS://n1", "n1 / ."},
                                                      {"http://n1?c", "n1 / c."},
                                                      {"/a?http://n1/", "h /a http://n1/."}}) {
        send(client, kit::text("GET ", target, " HTTP/1.1\r\nHost: h\r\n\r\n"));
        const std::string answer = read(client, seen);
        EXPECT_TRUE(answer.ends_with(kit::text("\r\n\r\n", seen))) << answer;
    }
}

TEST_F(HttpServerTest, Http10ClientsGetAKeepAliveHeader) {
    serve();
    const host::FileDescriptor client = connect();
    for (int i = 0; i < 2; ++i) {
        send(client, "GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
        EXPECT_NE(read(client, "\r\n\r\n/a").find("\r\nConnection: keep-alive\r\n"), std::string::npos);
    }
}

TEST_F(HttpServerTest, HandlesExpectContinueAndALineBreakAfterTheBody) {
    serve({}, [](const HttpRequest& request, const HttpServer::Answer& answer) {
        answer({200, kit::text(request.body, ".")});
        return true;
    });
    const host::FileDescriptor client = connect();
    for (const View body : {View("hello"), View("again")}) {
        send(client, "POST /api/a HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n");
        EXPECT_EQ(read(client, "\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
        send(client, kit::text(body, "\r\n"));
        const std::string answer = read(client, kit::text(body, "."));
        EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 ") && answer.ends_with(kit::text("\r\n\r\n", body, ".")))
            << answer;
    }
}

TEST_F(HttpServerTest, AnAddedHandlerAnswersItsRoutesAtOnceOrLaterAndPassesOnTheRest) {
    std::vector<HttpServer::Answer> waiting;
    serve({}, [&](const HttpRequest& request, const HttpServer::Answer& answer) {
        if (request.path == "/api/now") {
            answer({200, kit::text(request.is_post ? "POST " : "GET ", request.query, " ", request.body), "text/plain",
                    false, "X-More: yes\r\n"});
        } else if (request.path == "/api/later") {
            waiting.push_back(answer);
            if (waiting.size() == 2)
                for (const HttpServer::Answer& one : waiting) one({200, "both"});
        } else {
            return false;
        }
        return true;
    });
    const host::FileDescriptor client = connect(), other = connect(), gone = connect();
    send(client, "POST /api/now?a=b HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nhe");
    send(client, "lloGET /api/now HTTP/1.1\r\nHost: h\r\n\r\n");
    const std::string first = read(client, "hello");
    EXPECT_TRUE(first.ends_with("POST a=b hello")) << first;
    EXPECT_NE(first.find("\r\nX-More: yes\r\n"), std::string::npos) << first;
    EXPECT_TRUE(read(client, "GET  ").ends_with("GET  "));
    send(client, "GET /api/later HTTP/1.1\r\nHost: h\r\n\r\n");
    send(other, "GET /api/later HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(client, "both").ends_with("both"));
    EXPECT_TRUE(read(other, "both").ends_with("both"));
    send(client, "GET /else HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(client, "/else").ends_with("/else"));
    send(client, "POST /api/now HTTP/1.1\r\nHost: h\r\nContent-Length: 20000\r\n\r\nabc");
    EXPECT_EQ(read(client, "until it is closed").substr(9, 3), "413");
}

TEST_F(HttpServerTest, IncompleteRequestsAndIdleConnectionsTimeOut) {
    HttpLimits limits;
    limits.request = limits.idle = milliseconds(1);
    serve(limits);
    const host::FileDescriptor slow = connect();
    send(slow, "GET /");
    EXPECT_EQ(read(slow, "until it is closed").substr(9, 3), "408");
    EXPECT_EQ(read(connect(), "until it is closed"), "");
}

TEST_F(HttpServerTest, AnIdleConnectionIsEvictedButABusyOneIsNot) {
    HttpLimits limits;
    limits.connections = 2;
    serve(limits);
    const host::FileDescriptor busy = connect();
    send(busy, "GET /busy");
    const host::FileDescriptor idle = connect();
    // This response also shows that the server has read the partial request of `busy`.
    send(idle, "GET /idle HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(idle, "/idle").ends_with("/idle"));
    const host::FileDescriptor next = connect();
    send(next, "GET /next HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(next, "/next").ends_with("/next"));
    EXPECT_EQ(read(idle, "until it is closed"), "");
    send(next, "GET /");
    send(busy, " HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(busy, "/busy").ends_with("/busy"));
}

TEST_F(HttpServerTest, ANewConnectionIsNotEvictedBeforeItsFirstRequest) {
    HttpLimits limits;
    limits.connections = 2;
    limits.first_request = limits.reply = limits.request = seconds(600);
    serve(limits);
    std::vector<host::FileDescriptor> clients;
    for (int i = 0; i < 20; ++i) clients.push_back(connect());
    for (const host::FileDescriptor& client : clients) {
        send(client, "GET /health HTTP/1.1\r\nHost: h\r\n\r\n");
        EXPECT_TRUE(read(client, "/health").ends_with("/health"));
    }
}

TEST_F(HttpServerTest, AConnectionThatSendsNothingIsEventuallyEvictedForANewOne) {
    HttpLimits limits;
    limits.connections = 1;
    limits.first_request = milliseconds(1);
    limits.reply = seconds(600);
    serve(limits);
    const host::FileDescriptor silent = connect(), next = connect();
    send(next, "GET /next HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(next, "/next").ends_with("/next"));
    EXPECT_EQ(read(silent, "until it is closed"), "");
}

TEST_F(HttpServerTest, TheStartupServerHandsOverItsPortWithoutDroppingConnections) {
    ServiceManager service;
    StartProgress progress(meter_, service, "mine");
    NoLog log;
    const host::PortSecurity plain(reactor_, log);
    std::optional<StartingPages> starting;
    starting.emplace(meter_, log, plain, [&] { return progress.sentence(); });
    port_ = host::parse_address(*starting->serve(*host::parse_address("127.0.0.1:0")))->port;
    const auto ask = [](const host::FileDescriptor& client, View path) {
        send(client, kit::text("GET ", path, " HTTP/1.1\r\nHost: h\r\n\r\n"));
        const std::string answer = read(client, "until it is closed");
        return answer.substr(9, 4) + answer.substr(answer.find("\r\n\r\n") + 4);
    };
    EXPECT_EQ(ask(connect(), "/health"), "200 ok: the process is running\n");
    progress.enter("reading data");
    EXPECT_EQ(ask(connect(), "/ready"), "503 not ready: this node is starting: reading data\n");
    meter_.counter("mine_migration_bytes").set(5'000'000);
    meter_.counter("mine_migrated_bytes").set(2'000'000);
    EXPECT_EQ(ask(connect(), "/ready"),
              "503 not ready: this node is starting: reading data: 2 of 5 MB converted to the new file format\n");
    meter_.counter("mine_migrated_bytes").set(5'000'000);
    meter_.counter("replay_bytes").set(900'000'001);
    meter_.counter("replayed_bytes").set(312'000'000);
    EXPECT_EQ(ask(connect(), "/ready"),
              "503 not ready: this node is starting: reading data: 312 of 901 MB of the commit log replayed\n");

    const auto& accepted = meter_.counter("front_http_accepted").value;
    const auto accepted_before = accepted.load();
    const host::FileDescriptor early = connect();
    send(early, "GET /hea");
    // Wait until the connection has been accepted, because otherwise it would go to the new server.
    while (accepted.load() == accepted_before) std::this_thread::yield();
    server_.emplace(reactor_, meter_, [](View path) { return HttpResponse{200, "new" + std::string(path)}; });
    ASSERT_TRUE(server_->adopt(starting->hand_over()).has_value());
    run();
    const host::FileDescriptor late = connect();
    send(late, "GET /ready HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(late, "new/ready").ends_with("\r\n\r\nnew/ready"));
    send(early, "lth HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(read(early, "until it is closed").ends_with("ok: the process is running\n"));
}

}  // namespace
}  // namespace ashlar::server
