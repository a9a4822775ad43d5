#include "server/http/request_target.h"

#include <algorithm>

#include <strings.h>

namespace ashlar::server {

std::optional<RequestTarget> read_target(View text) {
    RequestTarget out;
    for (const View scheme : {View("http://"), View("https://")}) {
        if (text.size() < scheme.size() || ::strncasecmp(text.data(), scheme.data(), scheme.size()) != 0) continue;
        text.remove_prefix(scheme.size());
        out.host = text.substr(0, text.find_first_of("/?"));
        if (out.host.empty()) return std::nullopt;
        text.remove_prefix(out.host.size());
        break;
    }
    if (out.host.empty() && !text.starts_with('/')) return std::nullopt;
    out.path = text.substr(0, text.find('?'));
    out.query = text.substr(std::min(out.path.size() + 1, text.size()));
    if (out.path.empty()) out.path = "/";
    return out;
}

}  // namespace ashlar::server
