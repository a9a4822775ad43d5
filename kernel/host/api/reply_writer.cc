#include "host/api/reply_writer.h"

#include <span>
#include <vector>

#include "host/api/connection.h"
#include "host/thrift/client_codec.h"
#include "host/thrift/hot_codec.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The default limit on frames in Thrift's client libraries (DEFAULT_MAX_FRAME_SIZE). A client closes its connection on
/// a larger frame, even if that holds only an error.
constexpr std::size_t client_frame_max = 16'384'000;
constexpr std::size_t length_bytes = 4;
/// Upper bounds on the encoding overhead of an item, and of each of its versions.
constexpr std::size_t item_overhead = 256;
constexpr std::size_t version_overhead = 64;

void encode_either(const ReplyTo& to, const port::Reply& reply, Bytes& out) {
    if (to.format == WireFormat::binary && (is_hot(reply.call) || reply.call == port::Call::scan))
        encode_hot(to, reply, out);
    else
        encode_reply(to, reply, out);
}

/// Returns an upper bound on the encoded size of an item's values and context.
std::size_t content_bytes(const port::ReplyItem& item) {
    std::size_t bytes = item.context.size();
    for (const port::ReplyVersion& version : item.values) bytes += version_overhead + version.value.size();
    return bytes;
}

/// Estimates the size of the reply to a read. Returns 0 for other calls, whose outcome the client must always learn.
std::size_t read_reply_bytes(const ReplyTo& to, const port::Reply& reply) {
    if (reply.call != port::Call::get && reply.call != port::Call::multi_get && reply.call != port::Call::scan)
        return 0;
    std::size_t bytes = item_overhead + content_bytes(reply.item);
    if (to.with_newest_value && !reply.item.values.empty()) bytes += port::newest_of(reply.item.values).value.size();
    for (const port::ReplyItem& item : reply.items) bytes += item_overhead + item.key.size() + content_bytes(item);
    return bytes;
}

port::Rejection no_memory_for_reply(std::size_t bytes) {
    return fail(Code::overloaded, kit::text("the node has no memory for a response of ", bytes,
                                            " bytes now (limits.buffer_bytes): retry later"));
}

/// Shrinks an oversized reply to one frame, by replacing the values of the items that do not fit with `failure`.
std::vector<port::ReplyItem> as_many_as_fit(std::span<const port::ReplyItem> items, const port::Failure& failure) {
    std::vector<port::ReplyItem> out(items.begin(), items.end());
    std::size_t used = 0;
    for (const port::ReplyItem& item : out) used += item_overhead + item.key.size() + failure.error.detail.size();
    for (port::ReplyItem& item : out) {
        const std::size_t more = content_bytes(item);
        if (used + more <= client_frame_max) {
            used += more;
            continue;
        }
        item.values = {};
        item.context = {};
        if (item.failure == nullptr) item.failure = &failure;
    }
    return out;
}

port::Failure too_large(std::size_t bytes, View advice) {
    port::Failure out;
    out.error = fail(Code::overloaded, kit::text("the response has ", bytes, " bytes, but clients accept at most ",
                                                 client_frame_max, ": ", advice));
    out.reason = wire::Reason::response_too_large;
    return out;
}

}  // namespace

/// If the call came from an Asker, such as the console, delivers the answer to it and returns true.
template <class Told>
bool ReplyWriter::deliver_to_asker(port::Ticket ticket, const Told& told) {
    const PendingCall* call = calls_.find(ticket);
    if (call == nullptr || call->asker == nullptr) return false;
    Asker& asker = *call->asker;
    calls_.close(ticket);
    asker.told(ticket, told);
    return true;
}

template <class Write>
void ReplyWriter::send(port::Ticket ticket, RequestResult result, Write write) {
    PendingCall* call = calls_.find(ticket);
    if (call == nullptr) return;
    PendingCall open = *call;
    calls_.answered(open, result);
    calls_.close(ticket);
    write(open.to, open.connection->slot_buffer(open.slot));
    open.connection->finish_slot(open.slot);
}

void ReplyWriter::reply(port::Ticket ticket, const port::Reply& reply) {
    if (deliver_to_asker(ticket, reply)) return;
    PendingCall* call = calls_.find(ticket);
    if (call == nullptr) return;
    std::size_t expected = read_reply_bytes(call->to, reply);
    // Siblings that fit into a frame stay readable, even if the copy of the newest one does not fit beside them.
    if (expected > client_frame_max) {
        call->to.with_newest_value = false;
        expected = read_reply_bytes(call->to, reply);
    }
    if (!call->connection->reserve_reply(call->slot, expected))
        return refuse(ticket, port::Failure(no_memory_for_reply(expected)));
    send(ticket, result_of_all(reply), [&](const ReplyTo& to, Bytes& out) {
        const std::size_t before = out.size();
        const auto fits = [&] { return out.size() - before <= client_frame_max + length_bytes; };
        encode_either(to, reply, out);
        if (fits()) return;
        const std::size_t bytes = out.size() - before;
        if (reply.call == port::Call::multi_get) {
            const port::Failure failure = too_large(bytes, "request fewer keys at a time");
            const std::vector<port::ReplyItem> items = as_many_as_fit(reply.items, failure);
            port::Reply less = reply;
            less.items = items;
            out.resize(before);
            encode_either(to, less, out);
            if (fits()) return;
        }
        out.resize(before);
        const View advice = reply.call == port::Call::scan ? "request fewer entries per page (limit)"
                            : reply.call == port::Call::get
                                ? "the key has too many siblings to be read; overwrite it or remove it"
                                : "request less data at a time";
        encode_refusal(to, too_large(bytes, advice), out);
    });
}

void ReplyWriter::refuse(port::Ticket ticket, const port::Failure& failure) {
    if (deliver_to_asker(ticket, failure)) return;
    send(ticket, result_of(failure.error.code), [&](const ReplyTo& to, Bytes& out) {
        if (to.format == WireFormat::binary)
            encode_hot_refusal(to, failure, out);
        else
            encode_refusal(to, failure, out);
    });
}

void ReplyWriter::answer(port::Ticket ticket, const port::AdminAnswer& answer) {
    if (deliver_to_asker(ticket, answer)) return;
    const PendingCall* call = calls_.find(ticket);
    if (call == nullptr) return;
    send(ticket, result_ok,
         [&, method = call->method](const ReplyTo& to, Bytes& out) { method->tell(to, answer, out); });
}

}  // namespace ashlar::host
