#include "kubernetes/api_client.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>

#include "kubernetes/pod_files.h"

namespace ashlar::cli::kubernetes {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

/// The API server stores no object that is larger than about 1.5 MiB.
constexpr std::uint64_t response_limit_bytes = 4 << 20;

/// Applies the rules of a connection to a node (client/tls_handshake.cc), which cannot be used here because it always
/// presents a certificate. The trusted CA may be an intermediate one. A host name is sent in the handshake, because
/// some providers route by it.
bool expect_host(SSL* ssl, std::string host) {
    X509_VERIFY_PARAM_set_flags(SSL_get0_param(ssl), X509_V_FLAG_PARTIAL_CHAIN);
    SSL_set_min_proto_version(ssl, TLS1_2_VERSION);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1) return true;
    // The second call is the macro SSL_set_tlsext_host_name without its C-style cast.
    return SSL_set1_host(ssl, host.c_str()) == 1 &&
           SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data()) == 1;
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
    const std::string token_file = server.account_directory + "/token", ca_file = server.account_directory + "/ca.crt";
    const std::string token = first_line(token_file);
    if (token.empty() || !std::ranges::all_of(token, [](char one) { return one > ' ' && one < 127; }))
        return failed("cannot read a service account token from " + token_file);

    error_code error;
    asio::ssl::context tls(asio::ssl::context::tls_client);
    tls.set_verify_mode(asio::ssl::verify_peer);
    tls.load_verify_file(ca_file, error);
    if (error) return failed("cannot read the CA of the API server from " + ca_file + ": " + error.message());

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
    if (!expect_host(stream.native_handle(), server.host)) return failed(server.host + " is not a host name");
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
