#include "server/http/request_target.h"

#include <algorithm>
#include <charconv>

#include <strings.h>

namespace ashlar::server {
namespace {

bool is_unreserved(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           View("-._~").find(c) != View::npos;
}

}  // namespace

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

View normalise_path(View path, std::string& buffer) {
    if (path.find('%') == View::npos) return path;
    buffer.clear();
    for (; !path.empty(); path.remove_prefix(1)) {
        unsigned char code = 0;
        const bool is_escape = path.size() >= 3 && path[0] == '%' &&
                               std::from_chars(path.data() + 1, path.data() + 3, code, 16).ptr == path.data() + 3;
        const bool is_decoded = is_escape && is_unreserved(static_cast<char>(code));
        buffer.push_back(is_decoded ? static_cast<char>(code) : path[0]);
        if (is_decoded) path.remove_prefix(2);
    }
    return buffer;
}

bool is_valid_host(View host) {
    return std::ranges::all_of(
        host, [](char c) { return is_unreserved(c) || View("!$&'()*+,;=%:[]").find(c) != View::npos; });
}

}  // namespace ashlar::server
