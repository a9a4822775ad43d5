#include "kubernetes/api_client.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <sstream>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>

#include "client/tls_context.h"
#include "host/security/trusted_cas.h"
#include "kubernetes/pod_files.h"

namespace ashlar::cli::kubernetes {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

/// The API server stores no object that is larger than about 1.5 MiB.
constexpr std::uint64_t response_limit_bytes = 4 << 20;

Result<std::shared_ptr<SSL_CTX>> context_trusting(const std::string& ca_file) {
    const std::string wrong = "cannot read the CA of the API server from " + ca_file + ": ";
    std::ifstream file(ca_file, std::ios::binary);
    if (!file) return failed(wrong + std::strerror(errno));
    std::ostringstream text;
    text << file.rdbuf();
    const auto cas = host::read_certificates(text.str());
    if (!cas) return failed(wrong + cas.error().detail);
    if (cas->empty()) return failed(wrong + "it contains no certificate");
    const auto context = client::new_client_context();
    if (!context) return failed(context.error().detail);
    host::trust_cas(**context, *cas);
    return *context;
}

}  // namespace

ApiServer api_server_of_pod(std::string account_directory) {
    return {variable("KUBERNETES_SERVICE_HOST"), variable("KUBERNETES_SERVICE_PORT"), std::move(account_directory)};
}

Result<ApiResponse> send_request(const ApiServer& server, const std::string& method, const std::string& path,
                                 const std::string& body) {
    if (server.host.empty() || server.port.empty())
        return failed("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: run this command in a pod");
    const bool is_ipv6 = server.host.find(':') != std::string::npos;
    const std::string authority = (is_ipv6 ? "[" + server.host + "]" : server.host) + ":" + server.port;
    const std::string token_file = server.account_directory + "/token";
    const std::string token = first_line(token_file);
    if (token.empty() || !std::ranges::all_of(token, [](char one) { return one > ' ' && one < 127; }))
        return failed("cannot read a service account token from " + token_file);

    const auto context = context_trusting(server.account_directory + "/ca.crt");
    if (!context) return context.failure();
    SSL_CTX_up_ref(context->get());  // Asio takes over one reference.
    asio::ssl::context tls(context->get());

    http::request<http::string_body> request(http::string_to_verb(method), path, 11, body);
    request.set(http::field::host, authority);
    request.set(http::field::user_agent, "ashlar");
    request.set(http::field::accept, "application/json");
    request.set(http::field::authorization, "Bearer " + token);
    if (!body.empty())
        request.set(http::field::content_type, method == "PATCH" ? "application/merge-patch+json" : "application/json");
    request.prepare_payload();
    http::response_parser<http::string_body> response;
    response.body_limit(response_limit_bytes);
    boost::beast::flat_buffer buffer(response_limit_bytes);

    asio::io_context io;
    asio::ssl::stream<asio::ip::tcp::socket> stream(io, tls);
    if (!client::expect_host(stream.native_handle(), server.host)) return failed(server.host + " is not a host name");
    error_code error;
    const auto addresses = asio::ip::tcp::resolver(io).resolve(server.host, server.port, error);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(server.timeout_ms);
    const auto record = [&error](error_code outcome, auto&&...) { error = outcome; };
    // Runs the operation that `begin` starts, unless an earlier one has failed. All of them share one deadline.
    const auto await = [&](auto begin) {
        if (error) return;
        error = asio::error::timed_out;
        begin();
        io.restart();
        io.run_until(deadline);
    };
    await([&] { asio::async_connect(stream.next_layer(), addresses, record); });
    await([&] { stream.async_handshake(asio::ssl::stream_base::client, record); });
    await([&] { http::async_write(stream, request, record); });
    // The header is read separately, because Beast 1.81 can overlook the body's limit if both arrive together.
    await([&] { http::async_read_header(stream, buffer, response, record); });
    await([&] { http::async_read(stream, buffer, response, record); });
    if (error) return failed("no response from the API server at " + authority + ": " + error.message());
    return ApiResponse{response.get().result_int(), std::move(response.get().body())};
}

}  // namespace ashlar::cli::kubernetes
