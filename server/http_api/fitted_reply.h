// Fits a reply of the node into the buffer budget. This must happen before the reply is encoded, because a response
// that has begun is never cut off.
#pragma once

#include <optional>
#include <vector>

#include "port/request.h"

namespace ashlar::host {
struct BufferBudget;
}

namespace ashlar::server {

class FittedReply {
public:
    /// If a batch is too large, the values that do not fit are replaced by errors. The budget and the data that `reply`
    /// refers to must outlive this object.
    FittedReply(port::Call call, const port::Reply& reply, bool is_base64, const host::BufferBudget& buffers);
    FittedReply(const FittedReply&) = delete;
    FittedReply& operator=(const FittedReply&) = delete;

    const port::Reply& reply() const { return reply_; }
    /// An upper bound on the size of the encoded reply.
    std::size_t bytes() const { return bytes_; }
    /// If the reply is a page that is too large and can be shorter, returns the limit with which to repeat the call.
    /// `last_limit` is the previous result for the same call, or 0. The limit is at least halved each time.
    std::optional<std::uint32_t> shorter_page_limit(std::uint32_t last_limit) const;
    /// Fails with overloaded if the budget has no room for the reply to a read. Other replies are always sent.
    Result<void> check_room() const;

private:
    bool is_page() const { return call_ == port::Call::scan || call_ == port::Call::changes; }
    std::size_t bytes_max() const;

    port::Call call_;
    bool is_base64_;
    const host::BufferBudget& buffers_;
    port::Reply reply_;
    std::size_t bytes_;
    // A shortened batch refers to these two members.
    port::Failure left_out_;
    std::vector<port::ReplyItem> items_;
};

}  // namespace ashlar::server
