// A message of any bytes, read as every call of both services in both protocols; the hand-written codec must judge
// like the generated one and see the same request.
#include <cstdint>
#include <cstdlib>

#include "host/admin/admin_method.h"
#include "host/thrift/client_codec.h"
#include "host/thrift/hot_codec.h"

using namespace ashlar;
using namespace ashlar::host;

namespace {

void must(bool holds) {
    if (!holds) std::abort();
}

bool same(const port::Request& a, const RequestOptions& v, const port::Request& b, const RequestOptions& w) {
    return a.call == b.call && a.table == b.table && a.item.key == b.item.key && a.item.value == b.item.value &&
           a.item.context == b.item.context && a.item.has_context == b.item.has_context &&
           a.item.overwrite == b.item.overwrite && a.item.expires == b.item.expires &&
           v.level.value_or(0) == w.level.value_or(0) && v.replicas == w.replicas && v.timeout_ms == w.timeout_ms &&
           v.sync == w.sync && v.request_id == w.request_id && v.ttl_s == w.ttl_s && v.strict == w.strict &&
           v.owners_only == w.owners_only;
}

void compare(ClientMethod method, port::Call call, View payload, View body) {
    ParsedRequest generated;
    ReadOutcome outcome = parse_request(method, WireFormat::binary, payload, generated);
    port::Request request;
    RequestOptions options;
    bool taken = decode_hot(call, body, request, options);
    must(taken == (outcome == ReadOutcome::fine));
    if (taken) must(same(request, options, generated.node_request, generated.options));
    Result<void> judged = apply_options(options, {}, Instant{0}, request);
    if (judged) must(request.deadline.us <= DeadlineRules{}.longest.us);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    View payload(reinterpret_cast<const char*>(data), size);
    auto head = read_head(payload);
    if (!head) return 0;
    if (head->format == WireFormat::binary) {
        compare(ClientMethod::get, port::Call::get, payload, head->body);
        compare(ClientMethod::put, port::Call::put, payload, head->body);
        compare(ClientMethod::remove, port::Call::remove, payload, head->body);
        compare(ClientMethod::exists, port::Call::exists, payload, head->body);
    }
    for (int i = 0; i <= static_cast<int>(ClientMethod::ring); ++i) {
        ParsedRequest parsed;
        (void)parse_request(static_cast<ClientMethod>(i), head->format, payload, parsed);
        must(parsed.items.size() <= static_cast<std::size_t>(container_max));
    }
    ParsedHello hello;
    (void)parse_hello(head->format, payload, hello);
    KnownRing known;
    (void)parse_ring(head->format, payload, known);
    // There is no node here: whoever has no right gets no further than the request.
    AdminInfo no_node;
    no_node.admit = [](const port::User&, const port::Need&) -> Result<void> { return fail(Code::not_authorized, ""); };
    for (const AdminMethods& some : admin_methods())
        for (const AdminMethod* method : some) {
            const Taken taken = method->take({head->format, head->number, method->name}, payload, {no_node, {}});
            if (taken.for_node) std::visit([](const auto& call) { must(call.need().rights != 0); }, *taken.for_node);
        }
    Bytes reply;
    encode_unknown_method(head->format, head->number, head->method, reply);
    must(reply.size() < 300);
    return 0;
}
