#include "server/http/response_text.h"

#include <ostream>  // Boost's header needs this but does not include it.

#include <boost/beast/http/status.hpp>

#include "kit/text.h"

namespace ashlar::server {

std::string response_text(const HttpResponse& response, const ResponseFrame& frame) {
    const auto reason = boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(response.status));
    const View connection = !frame.keeps_open ? "Connection: close\r\n"
                            : frame.is_old    ? "Connection: keep-alive\r\n"
                                              : "";
    constexpr std::size_t usual_header_bytes = 256;
    std::string out;
    out.reserve(usual_header_bytes + response.headers.size() + response.body.size());
    const auto append = [&out](const auto&... pieces) { (kit::put_text(out, pieces), ...); };
    append("HTTP/1.1 ", response.status, " ", View(reason.data(), reason.size()), "\r\nDate: ", frame.date,
           "\r\nContent-Type: ", response.type, "\r\nContent-Length: ", response.body.size(),
           "\r\nCache-Control: no-store\r\n", response.headers, connection, "\r\n",
           frame.has_body ? View(response.body) : View());
    return out;
}

}  // namespace ashlar::server
