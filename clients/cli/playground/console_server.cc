#include "playground/console_server.h"

#include <cerrno>
#include <chrono>
#include <cstring>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>

#include "AshlarAdmin.h"
#include "host/console/console_file.h"
#include "host/console/request_guard.h"
#include "host/http/request_target.h"
#include "host/http/response_text.h"

namespace ashlar::cli::play {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace json = boost::json;
using namespace std::chrono_literals;

constexpr auto node_time = 2s;
constexpr int wait_ms = 200;
constexpr std::size_t connections_max = 32;
constexpr std::size_t body_max = 16'384;
constexpr const char* api = "/api/v1/";

std::string_view view_of(beast::string_view text) {
    return {text.data(), text.size()};
}

std::string error_text(const std::string& why) {
    return json::serialize(json::object{{"error", why}}) + "\n";
}

/// The page then shows the way to the playground.
std::string with_playground(const std::string& overview) {
    beast::error_code bad;
    json::value seen = json::parse(overview, bad);
    if (bad || !seen.is_object()) return overview;
    seen.get_object()["playground"] = true;
    return json::serialize(seen) + "\n";
}

/// Nothing: the node did not answer in time.
std::optional<http::response<http::string_body>> ask(const Endpoint& node,
                                                     const http::request<http::string_body>& request) {
    asio::io_context io;
    beast::tcp_stream stream(io);
    beast::flat_buffer buffer;
    http::response<http::string_body> response;
    bool is_done = false;
    stream.expires_after(node_time);
    stream.async_connect({asio::ip::make_address(node.host), node.port}, [&](beast::error_code unreachable) {
        if (unreachable) return;
        http::async_write(stream, request, [&](beast::error_code unsent, std::size_t) {
            if (unsent) return;
            http::async_read(stream, buffer, response,
                             [&](beast::error_code unread, std::size_t) { is_done = !unread; });
        });
    });
    io.run();
    return is_done ? std::optional(std::move(response)) : std::nullopt;
}

}  // namespace

Result<std::unique_ptr<ConsoleServer>> ConsoleServer::open(const Layout& layout) {
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    auto* address = reinterpret_cast<sockaddr*>(&at);
    if (socket < 0 || ::bind(socket, address, size) != 0 || ::listen(socket, 16) != 0 ||
        ::getsockname(socket, address, &size) != 0) {
        Failure out = failed(std::string("cannot open a port for the console: ") + std::strerror(errno));
        if (socket >= 0) ::close(socket);
        return out;
    }
    return std::unique_ptr<ConsoleServer>(new ConsoleServer(layout, socket, ntohs(at.sin_port)));
}

ConsoleServer::ConsoleServer(const Layout& layout, int socket, std::uint16_t port)
    : layout_(layout), socket_(socket), port_(port), thread_([this] { accept(); }) {}

ConsoleServer::~ConsoleServer() {
    stops_ = true;
    thread_.join();
    ::close(socket_);
}

std::string ConsoleServer::link() const {
    return "http://127.0.0.1:" + std::to_string(port_) + "/#/playground";
}

void ConsoleServer::tell(const json::object& facts) {
    std::string text = json::serialize(facts) + "\n";
    const std::lock_guard lock(lock_);
    facts_ = std::move(text);
}

std::vector<ConsoleOrder> ConsoleServer::take() {
    const std::lock_guard lock(lock_);
    return std::exchange(orders_, {});
}

void ConsoleServer::accept() {
    while (!stops_) {
        pollfd ready{socket_, POLLIN, 0};
        const bool has_come = ::poll(&ready, 1, wait_ms) > 0;
        connections_.remove_if([](BrowserConnection& connection) {
            if (!connection.is_over) return false;
            connection.thread.join();
            ::close(connection.socket);
            return true;
        });
        if (!has_come || connections_.size() >= connections_max) continue;
        const int socket = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC);
        if (socket < 0) continue;
        BrowserConnection& connection = connections_.emplace_back();
        connection.socket = socket;
        connection.thread = std::thread([this, &connection] {
            serve(connection.socket);
            connection.is_over = true;
        });
    }
    for (BrowserConnection& connection : connections_) {
        ::shutdown(connection.socket, SHUT_RDWR);  // who still speaks is not waited for
        connection.thread.join();
        ::close(connection.socket);
    }
}

/// One request, and its answer.
void ConsoleServer::serve(int socket) {
    asio::io_context io;
    asio::ip::tcp::socket client(io, asio::ip::tcp::v4(), ::dup(socket));
    beast::flat_buffer buffer;
    http::request_parser<http::string_body> parser;
    parser.header_limit(host::http_header_bytes);
    parser.body_limit(body_max);
    beast::error_code bad;
    http::read(client, buffer, parser, bad);
    const auto send = [&](const host::HttpResponse& response) {
        const WallTime now{
            std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
                .count()};
        const bool has_body = parser.get().method() != http::verb::head;
        asio::write(client, asio::buffer(host::response_text(response, {now, has_body, false})), bad);
        client.shutdown(asio::ip::tcp::socket::shutdown_send, bad);
    };
    if (bad == http::error::header_limit) {
        send({431, "the request header is larger than " + std::to_string(host::http_header_bytes) +
                       " bytes: delete the cookies for this address\n"});
        // Closing with unread input would take back the answer.
        for (bad = {}; !bad; client.read_some(buffer.prepare(body_max), bad)) {
        }
        return;
    }
    if (bad) return;
    const auto& request = parser.get();
    const auto target = host::read_target(view_of(request.target()));
    if (!target) return send({400, "the request target must start with a slash or http://\n"});
    host::HttpRequest asked;
    asked.is_post = request.method() == http::verb::post;
    asked.path = target->path;
    asked.query = target->query;
    asked.host = target->host.empty() ? view_of(request[http::field::host]) : target->host;
    asked.origin = view_of(request[http::field::origin]);
    asked.fetch_site = view_of(request["Sec-Fetch-Site"]);
    asked.content_type = view_of(request[http::field::content_type]);

    host::HttpResponse response;
    if (auto refused = host::refusal_of(asked, {})) {
        response = std::move(*refused);
    } else if (const host::ConsoleFile* file = host::console_file(asked.path)) {
        response = {200, std::string(file->bytes), std::string(file->type)};
        host::harden(response);
    } else {
        const Answer answer =
            asked.path == std::string(api) + "playground"
                ? playground(asked.is_post, request.body())
                : ask_nodes(std::string(asked.path) + (asked.query.empty() ? "" : "?" + std::string(asked.query)),
                            asked.is_post, request.body());
        response = {answer.status, answer.body, "application/json"};
        host::harden(response);
    }
    send(response);
}

ConsoleServer::Answer ConsoleServer::playground(bool is_post, const std::string& body) {
    if (is_post) {
        beast::error_code bad;
        const json::value asked = json::parse(body, bad);
        if (bad || !asked.is_object()) return {400, error_text("the request body is not a JSON object")};
        ConsoleOrder order;
        const json::object& words = asked.get_object();
        for (const auto& [word, node] : {std::pair{"kill", &order.kill}, {"start", &order.start}})
            if (const json::value* name = words.if_contains(word); name != nullptr && name->is_string())
                *node = name->get_string();
        if (const json::value* load = words.if_contains("load"); load != nullptr && load->is_number())
            order.load = load->to_number<double>();
        if (const json::value* wave = words.if_contains("wave"); wave != nullptr && wave->is_bool())
            order.wave = wave->get_bool();
        const std::lock_guard lock(lock_);
        orders_.push_back(std::move(order));
    }
    const std::lock_guard lock(lock_);
    return {200, facts_};
}

std::string ConsoleServer::ticket_of(std::size_t node, bool is_new) {
    {
        const std::lock_guard lock(lock_);
        if (const auto known = tickets_.find(node); known != tickets_.end() && !is_new) return known->second;
    }
    Connection<thrift::AshlarAdminClient> admin({{layout_.nodes[node].admin},
                                                 "--admin",
                                                 std::chrono::milliseconds(node_time).count(),
                                                 false,
                                                 operator_keys(layout_)});
    const auto link = admin.ask(Repeat::never, &thrift::AshlarAdminClient::open_console);
    if (!link) return {};
    const std::lock_guard lock(lock_);
    return tickets_[node] = link->ticket;
}

ConsoleServer::Answer ConsoleServer::ask_nodes(const std::string& target, bool is_post, const std::string& body) {
    const bool is_overview = target == std::string(api) + "overview";
    std::size_t first = 0;
    {
        const std::lock_guard lock(lock_);
        first = asked_;
    }
    for (std::size_t i = 0; i <= layout_.nodes.size(); ++i) {
        // Then from the beginning: those at the end may wait to be taken in, and know less.
        const std::size_t node = i == 0 ? first : i - 1;
        const Endpoint& at = layout_.nodes[node].http;
        http::request<http::string_body> request(is_post ? http::verb::post : http::verb::get, target, 11);
        request.set(http::field::host, at.text());
        request.set(http::field::content_type, "application/json");
        request.body() = body;
        request.prepare_payload();
        for (const bool is_new : {false, true}) {
            const std::string ticket = ticket_of(node, is_new);
            if (ticket.empty()) break;
            request.set(http::field::authorization, "Bearer " + ticket);
            const auto found = ask(at, request);
            if (!found) break;
            if (found->result() == http::status::forbidden && !is_new) continue;  // it has started again since
            const std::lock_guard lock(lock_);
            asked_ = node;
            return {found->result_int(), is_overview ? with_playground(found->body()) : found->body()};
        }
    }
    return {503, error_text("no node is reachable")};
}

}  // namespace ashlar::cli::play
