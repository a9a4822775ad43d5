#include "server/http/response_text.h"

#include <ostream>  // which Boost's header needs and does not name

#include <array>
#include <boost/beast/http/status.hpp>
#include <ctime>

#include "kit/text.h"

namespace ashlar::host {
namespace {

/// "Wed, 23 Dec 2026 08:19:13 GMT"
std::string http_date(WallTime at) {
    const auto seconds = static_cast<std::time_t>(at.us / 1'000'000);
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    std::array<char, 32> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts)};
}

}  // namespace

std::string response_text(const HttpResponse& response, const ResponseFrame& frame) {
    const auto reason = boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(response.status));
    const View connection = !frame.keeps_open ? "Connection: close\r\n"
                            : frame.is_old    ? "Connection: keep-alive\r\n"
                                              : "";
    return kit::text("HTTP/1.1 ", response.status, " ", View(reason.data(), reason.size()),
                     "\r\nDate: ", http_date(frame.date), "\r\nContent-Type: ", response.type,
                     "\r\nContent-Length: ", response.body.size(), "\r\nCache-Control: no-store\r\n", response.headers,
                     connection, "\r\n", frame.has_body ? View(response.body) : View());
}

}  // namespace ashlar::host
