#include "server/http_api/fitted_reply.h"

#include <algorithm>

#include "host/api/listener.h"
#include "kit/text.h"
#include "server/http/http_server.h"
#include "server/http_api/response_size.h"

namespace ashlar::server {

FittedReply::FittedReply(port::Call call, const port::Reply& reply, bool is_base64, const host::BufferBudget& buffers)
    : call_(call), is_base64_(is_base64), buffers_(buffers), reply_(reply), bytes_(encoded_bytes(reply, is_base64)) {
    if (call != port::Call::multi_get || bytes_ <= bytes_max()) return;
    left_out_.error = fail(Code::overloaded, "the response is too large: request fewer keys at once");
    left_out_.reason = wire::Reason::response_too_large;
    items_ = fit_batch(reply.items, bytes_max(), left_out_, is_base64);
    reply_.items = items_;
    bytes_ = encoded_bytes(reply_, is_base64);
}

std::size_t FittedReply::bytes_max() const {
    return std::min(batch_response_bytes, buffers_.limit / 2);
}

std::optional<std::uint32_t> FittedReply::shorter_page_limit(std::uint32_t last_limit) const {
    if (!is_page() || bytes_ <= bytes_max() || reply_.items.size() <= 1 || last_limit == 1) return std::nullopt;
    std::size_t limit = count_fitting_entries(reply_.items, bytes_max(), is_base64_);
    if (last_limit != 0) limit = std::min<std::size_t>(limit, last_limit / 2);
    return static_cast<std::uint32_t>(std::max<std::size_t>(limit, 1));
}

Result<void> FittedReply::check_room() const {
    const bool is_read = is_page() || call_ == port::Call::get || call_ == port::Call::multi_get;
    if (!is_read || bytes_ <= HttpGate::always_affordable_bytes) return {};
    if (buffers_.fits_reply(bytes_)) return {};
    return fail(Code::overloaded, kit::text("the node has no memory for a response of ", bytes_,
                                            " bytes at the moment (limits.buffer_bytes): try again"));
}

}  // namespace ashlar::server
