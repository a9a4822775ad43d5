#include "server/console/request_guard.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>

#include "kit/text.h"

namespace ashlar::server {
namespace {

/// Returns the host name of a Host header, without the port and IPv6 brackets.
std::string name_in(View host) {
    if (host.starts_with('[')) return std::string(host.substr(1, host.find(']') - 1));
    return std::string(host.substr(0, host.find(':')));
}

bool is_address(const std::string& text) {
    std::array<unsigned char, sizeof(in6_addr)> bytes{};
    return ::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ||
           ::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1;
}

bool may_be_called(const std::string& name, const std::vector<std::string>& names) {
    return name.empty() || name == "localhost" || is_address(name) ||
           std::ranges::any_of(names, [&](const std::string& known) { return lowered(known) == name; });
}

HttpResponse refused(unsigned status, std::string why) {
    HttpResponse out{status, kit::text("{\"error\": \"", why, "\"}\n"), "application/json"};
    harden(out);
    return out;
}

}  // namespace

std::string lowered(View text) {
    std::string out(text);
    for (char& c : out)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return out;
}

std::optional<HttpResponse> refusal_of(const HttpRequest& request, const std::vector<std::string>& names) {
    const std::string name = lowered(name_in(request.host));
    if (!may_be_called(name, names))
        return refused(403,
                       "the console is not served under this name (Host header): use the node's IP address, or add the "
                       "name to listen.http_names");
    const bool is_page = !request.path.starts_with("/api/");
    if (is_page) return std::nullopt;
    if (!request.fetch_site.empty() && request.fetch_site != "same-origin" && request.fetch_site != "none")
        return refused(403, "cross-site requests are not allowed (Sec-Fetch-Site header)");
    if (!request.is_post) return std::nullopt;
    if (lowered(request.content_type.substr(0, request.content_type.find(';'))) != "application/json")
        return refused(415, "the request must be JSON, with the header Content-Type: application/json");
    const View origin = request.origin.substr(std::min(request.origin.find("://"), request.origin.size()));
    if (!request.origin.empty() && lowered(origin) != "://" + lowered(request.host))
        return refused(403, "cross-origin requests are not allowed (Origin header)");
    return std::nullopt;
}

void harden(HttpResponse& response) {
    response.headers +=
        "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src "
        "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"
        "X-Content-Type-Options: nosniff\r\n"
        "Referrer-Policy: no-referrer\r\n"
        "Cross-Origin-Resource-Policy: same-origin\r\n";
}

}  // namespace ashlar::server
