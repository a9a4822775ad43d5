#include "host/api/client_handler.h"

#include "host/thrift/hot_codec.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

void refuse_now(Connection& from, const ReplyTo& to, const port::Rejection& why) {
    from.answer_now([&](Bytes& out) { encode_refusal(to, port::Failure(why), out); });
}

/// Maps an API method to the node's call type. Returns nothing for hello and ring, which do not reach the node.
std::optional<port::Call> call_of(ClientMethod method) {
    constexpr int first = static_cast<int>(ClientMethod::get);
    static_assert(static_cast<int>(port::Call::get) == 0 &&
                  static_cast<int>(port::Call::changes) == static_cast<int>(ClientMethod::changes) - first);
    if (method == ClientMethod::replace) return port::Call::put;
    if (method < ClientMethod::get || ClientMethod::changes < method) return std::nullopt;
    return static_cast<port::Call>(static_cast<int>(method) - first);
}

}  // namespace

bool ClientHandler::take(Connection& from, View payload) {
    auto head = read_head(payload);
    if (!head || head->type != message_call) return false;
    ClientMethod method = client_method(head->method);
    const ReplyTo to{head->format, head->number, method_name(method)};
    const bool has_hot_codec =
        (ClientMethod::get <= method && method <= ClientMethod::exists) || method == ClientMethod::replace;
    if (has_hot_codec && head->format == WireFormat::binary) return handle_hot(from, *head, method, to);
    if (method == ClientMethod::hello) return handle_hello(from, payload, to);
    if (method == ClientMethod::ring) return handle_ring(from, payload, to);
    if (method == ClientMethod::unknown) {
        from.answer_now([&](Bytes& out) { encode_unknown_method(head->format, head->number, head->method, out); });
        return true;
    }
    return handle_generated(from, payload, method, to);
}

bool ClientHandler::handle_hot(Connection& from, const MessageHeader& head, ClientMethod method, const ReplyTo& to) {
    port::Request node_request;
    RequestOptions options;
    if (!decode_hot(*call_of(method), head.body, node_request, options)) return false;
    if (method == ClientMethod::replace) apply_replace(node_request.item);
    hand_over(from, to, options, {}, node_request);
    return true;
}

bool ClientHandler::handle_generated(Connection& from, View payload, ClientMethod method, const ReplyTo& to) {
    ParsedRequest parsed;
    ReadOutcome outcome = parse_request(method, to.format, payload, parsed);
    if (outcome == ReadOutcome::malformed) return false;
    if (outcome == ReadOutcome::too_many)
        return refuse_call(from, payload,
                           port::reject(Code::invalid_request, wire::Reason::request_too_large,
                                        kit::text("the request contains a list of more than ", container_max,
                                                  " items: split it into several requests")));
    const port::Following* following = parsed.node_request.following;
    if (parsed.verdict && following != nullptr && following->wait.us > 0)
        parsed.verdict = from.admit_wait(parsed.node_request.call);
    hand_over(from, to, parsed.options, parsed.verdict, parsed.node_request);
    return true;
}

void ClientHandler::hand_over(Connection& from, ReplyTo to, const RequestOptions& options, Result<void> verdict,
                              port::Request& node_request) {
    const Instant now = sink_.now().steady;
    if (verdict) verdict = apply_options(options, rules_, now, node_request);
    if (!verdict) {
        calls_.requests().answered(node_request.call, node_request.consistency.level, result_of(verdict.error().code),
                                   now);
        return refuse_now(from, to, verdict.error());
    }
    node_request.user = &from.user();
    apply_api_version(from.user().api_version, options, node_request);
    to.with_newest_value = !from.user().omits_newest_value && knows_newest_value(from.user().api_version, options);
    node_request.unread = from.unread();
    node_request.ticket = calls_.open(from, to, node_request, Instant{now.us - node_request.unread.us});
    sink_.step(&node_request);
}

bool ClientHandler::refuse_call(Connection& from, View beginning, const port::Rejection& why) {
    const auto head = read_head(beginning);
    if (!head || head->type != message_call) return false;
    const ClientMethod method = client_method(head->method);
    if (method == ClientMethod::unknown) return false;
    const Instant now = sink_.now().steady;
    if (const auto call = call_of(method))
        calls_.requests().answered(*call, Level::table_default, result_of(why.error.code), now);
    refuse_now(from, {head->format, head->number, method_name(method)}, why);
    return true;
}

void ClientHandler::forget(port::Ticket ticket) {
    if (const PendingCall* call = calls_.find(ticket)) {
        calls_.answered(*call, result_disconnected);
        if (call->call == port::Call::changes) calls_.abandon(ticket);
    }
    calls_.close(ticket);
}

bool ClientHandler::handle_hello(Connection& from, View payload, const ReplyTo& to) {
    ParsedHello hello;
    if (parse_hello(to.format, payload, hello) != ReadOutcome::fine) return false;
    from.introduce(hello.client, hello.api_version, hello.omits_newest_value);
    HelloFacts facts = info_.hello();
    facts.user = info_.rights(from.user());
    from.answer_now([&](Bytes& out) { encode_hello(to, facts, out); });
    return true;
}

bool ClientHandler::handle_ring(Connection& from, View payload, const ReplyTo& to) {
    KnownRing known;
    if (parse_ring(to.format, payload, known) != ReadOutcome::fine) return false;
    from.answer_now([&](Bytes& out) {
        encode_ring(to, info_.ring(), info_.addresses(), info_.hello(), info_.tables(from.user()), known, out);
    });
    return true;
}

}  // namespace ashlar::host
