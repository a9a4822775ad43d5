#include "connection/session.h"

#include <array>

#include "common/signals.h"
#include "host/security/misplaced_tokens.h"
#include "kit/quoted_name.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {

std::string reason_of(const Failure& failure) {
    static constexpr std::array of_exit{"failed",           "failed",    "usage",   "unreachable",
                                        "too_few_replicas", "not_found", "conflict"};
    if (!failure.reason.empty()) return failure.reason;
    if (failure.error_code != 0) return error_name(failure.error_code);
    const auto exit = static_cast<std::size_t>(failure.exit);
    return interrupted() != 0 || exit >= of_exit.size() ? "interrupted" : of_exit.at(exit);
}

boost::json::object json_failure(const Failure& failure) {
    boost::json::object error = {{"detail", host::redact_tokens(failure.sentence)},
                                 {"exit", static_cast<int>(failure.exit)},
                                 {"reason", reason_of(failure)}};
    if (failure.error_code != 0) {
        error["code"] = failure.error_code;
        error["name"] = error_name(failure.error_code);
    }
    if (failure.retry_after_ms) error["retry_after_ms"] = *failure.retry_after_ms;
    if (!failure.request_id.empty()) error["request_id"] = failure.request_id;
    if (failure.achieved) error["achieved"] = json_achieved(*failure.achieved);
    boost::json::object out = json_document();
    out["error"] = std::move(error);
    return out;
}

Exit tell(const Failure& failure, bool json, Output& out) {
    if (json) out.line(kit::escape_invisible(boost::json::serialize(json_failure(failure))));
    // The message may quote a key or come from another machine, so control characters are escaped. Line breaks are
    // kept.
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
    return hex ? kit::hex(bytes) : escape(bytes);
}

std::string Session::shown(std::string_view bytes, std::size_t most) const {
    if (!hex) return preview(bytes, most);
    return kit::hex(bytes.substr(0, most)) + (bytes.size() > most ? "..." : "");
}

}  // namespace ashlar::cli
