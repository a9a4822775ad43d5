#include "playground/console_server.h"

#include <chrono>
#include <map>
#include <mutex>
#include <thread>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>

#include "AshlarAdmin.h"
#include "host/metrics/metrics.h"
#include "kit/text.h"
#include "server/console/console_file.h"
#include "server/console/request_guard.h"
#include "server/http/http_server.h"

namespace ashlar::cli::play {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace json = boost::json;
using namespace std::chrono_literals;

constexpr auto node_time = 2s;
/// The number of threads that relay API requests to the nodes. A browser makes up to six requests at a time.
constexpr std::size_t relay_threads = 8;

server::HttpResponse hardened(unsigned status, std::string body, View type = "application/json") {
    server::HttpResponse out{status, std::move(body), std::string(type)};
    server::harden(out);
    return out;
}

server::HttpResponse error_response(unsigned status, const std::string& why) {
    return hardened(status, json::serialize(json::object{{"error", why}}) + "\n");
}

/// Adds the flag that makes the console link to the playground page.
std::string with_playground(const std::string& overview) {
    beast::error_code bad;
    json::value seen = json::parse(overview, bad);
    if (bad || !seen.is_object()) return overview;
    seen.get_object()["playground"] = true;
    return json::serialize(seen) + "\n";
}

/// Sends an HTTP request to a node. Returns nothing if the node does not answer in time.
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

/// One thread runs the HTTP server. Requests for the nodes run in a pool, because a node may hang.
class PlaygroundSite final : public ConsoleServer {
public:
    explicit PlaygroundSite(const Layout& layout) : layout_(layout) {}
    ~PlaygroundSite() override {
        post([this] { reactor_.stop(); });
        if (thread_.joinable()) thread_.join();
    }

    Result<Done> start();
    std::string link() const override { return "http://" + address_ + "/#/playground"; }
    void publish(const json::object& facts) override {
        post([this, text = json::serialize(facts) + "\n"] { facts_ = text; });
    }
    std::vector<ConsoleOrder> take_orders() override {
        const std::lock_guard lock(lock_);
        return std::exchange(orders_, {});
    }

private:
    /// Runs `work` on the server's thread.
    void post(std::function<void()> work);
    void serve(const server::HttpRequest& request, const server::HttpServer::Answer& answer);
    server::HttpResponse playground(bool is_post, View body);
    /// Asks the node that answered last, or else the first one that answers.
    server::HttpResponse ask_nodes(const std::string& target, bool is_post, const std::string& body);
    std::string ticket_of(std::size_t node, bool is_new);

    const Layout& layout_;
    std::string address_, facts_ = "{}";
    host::Reactor reactor_;
    host::Metrics metrics_;
    /// The reply timeout is long, because relaying one request may involve trying every node.
    server::HttpServer server_{reactor_, metrics_, {}, {.reply = seconds(180)}};
    std::mutex lock_;  ///< Protects the next four members.
    std::vector<std::function<void()>> posted_;
    std::vector<ConsoleOrder> orders_;
    std::size_t asked_ = 0;                       ///< The node that answered last.
    std::map<std::size_t, std::string> tickets_;  ///< Each node's bearer token for the console API.
    /// Declared late, so that it is destroyed before the members that it uses.
    asio::thread_pool relays_{relay_threads};
    std::thread thread_;
};

Result<Done> PlaygroundSite::start() {
    const auto bound = server_.bind({"127.0.0.1", 0, true});
    const auto serving = bound ? server_.serve() : bound.error();
    if (!serving) return failed("cannot open a port for the console: " + serving.error().detail);
    address_ = *bound;
    server_.also_serve([this](const auto& request, const auto& answer) {
        serve(request, answer);
        return true;
    });
    reactor_.on_wake([this] {
        std::unique_lock lock(lock_);
        const auto all = std::exchange(posted_, {});
        lock.unlock();
        for (const auto& work : all) work();
    });
    thread_ = std::thread([this] { reactor_.run(); });
    return Done{};
}

void PlaygroundSite::post(std::function<void()> work) {
    const std::lock_guard lock(lock_);
    posted_.push_back(std::move(work));
    reactor_.wake();
}

void PlaygroundSite::serve(const server::HttpRequest& request, const server::HttpServer::Answer& answer) {
    if (const auto refused = server::refusal_of(request, {})) return answer(*refused);
    if (const server::ConsoleFile* file = server::console_file(request.path))
        return answer(hardened(200, std::string(file->bytes), file->type));
    if (request.path == "/api/v1/playground") return answer(playground(request.is_post, request.body));
    const std::string target = kit::text(request.path, request.query.empty() ? "" : "?", request.query);
    // `reply` owns the connection, which only the server's thread may use. It is therefore moved back to that thread,
    // so that no copy remains in the pool's thread.
    asio::post(relays_,
               [this, target, is_post = request.is_post, body = std::string(request.body), reply = answer]() mutable {
                   post([response = ask_nodes(target, is_post, body), send = std::move(reply)] { send(response); });
               });
}

server::HttpResponse PlaygroundSite::playground(bool is_post, View body) {
    if (is_post) {
        beast::error_code bad;
        const json::value asked = json::parse(body, bad);
        if (bad || !asked.is_object()) return error_response(400, "the request body is not a JSON object");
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
    return hardened(200, facts_);
}

std::string PlaygroundSite::ticket_of(std::size_t node, bool is_new) {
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

server::HttpResponse PlaygroundSite::ask_nodes(const std::string& target, bool is_post, const std::string& body) {
    const bool is_overview = target == "/api/v1/overview";
    std::size_t first = 0;
    {
        const std::lock_guard lock(lock_);
        first = asked_;
    }
    for (std::size_t i = 0; i <= layout_.nodes.size(); ++i) {
        // Try the node that answered last, and then all nodes in order, which puts members before spare nodes.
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
            // The node has restarted and forgotten the token, so retry with a new one.
            if (found->result() == http::status::forbidden && !is_new) continue;
            const std::lock_guard lock(lock_);
            asked_ = node;
            return hardened(found->result_int(), is_overview ? with_playground(found->body()) : found->body());
        }
    }
    return error_response(503, "no node is reachable");
}

}  // namespace

Result<std::unique_ptr<ConsoleServer>> ConsoleServer::open(const Layout& layout) {
    auto site = std::make_unique<PlaygroundSite>(layout);
    if (auto started = site->start(); !started) return started.failure();
    return std::unique_ptr<ConsoleServer>(std::move(site));
}

}  // namespace ashlar::cli::play
