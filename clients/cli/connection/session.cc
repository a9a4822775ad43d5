#include "connection/session.h"

#include "kit/quoted_name.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {

Exit tell(const Failure& failure, bool json, Output& out) {
    if (json) out.line(kit::escape_invisible(boost::json::serialize(json_failure(failure))));
    // The sentence may quote a key or come from another machine: it must not steer the terminal. A log has lines.
    std::string text;
    for (std::size_t at = 0, end = 0; end != std::string::npos; at = end + 1) {
        end = failure.sentence.find('\n', at);
        text += (at == 0 ? "" : "\n") + escape(failure.sentence.substr(at, end - at));
    }
    out.complain(text);
    return failure.exit;
}

void Session::document(const boost::json::object& object) {
    out.line(kit::escape_invisible(boost::json::serialize(object)));
}

std::string Session::shown(std::string_view bytes) const {
    return hex ? to_hex(bytes) : escape(bytes);
}

std::string Session::shown(std::string_view bytes, std::size_t most) const {
    if (!hex) return preview(bytes, most);
    return to_hex(bytes.substr(0, most)) + (bytes.size() > most ? "..." : "");
}

}  // namespace ashlar::cli
