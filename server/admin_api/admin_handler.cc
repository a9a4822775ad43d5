#include "server/admin_api/admin_handler.h"

#include "host/thrift/client_codec.h"
#include "host/thrift/hot_codec.h"
#include "kit/text.h"
#include "server/admin_api/admin_method.h"

namespace ashlar::server {

bool AdminHandler::take(host::Connection& from, View payload) {
    const auto head = host::read_head(payload);
    if (!head || head->type != host::message_call) return false;
    const AdminMethod* method = admin_method(head->method);
    if (method == nullptr) {
        from.answer_now(
            [&](Bytes& out) { host::encode_unknown_method(head->format, head->number, head->method, out); });
        return true;
    }
    const host::ReplyTo to{head->format, head->number, method->name};
    CallOutcome outcome = method->handle_call(to, payload, {info_, from.user()});
    if (outcome.read == host::ReadOutcome::malformed) return false;
    if (outcome.read == host::ReadOutcome::too_many)
        outcome.verdict = fail(Code::invalid_request,
                               kit::text("the request contains a list of more than ", host::container_max, " items"));
    if (!outcome.verdict) return refuse_call(from, payload, {outcome.verdict.error(), outcome.reason});
    if (!outcome.for_node) {
        from.answer_now([&](Bytes& out) { out += outcome.reply; });
        return true;
    }
    const port::AdminRequest request{std::move(*outcome.for_node), sink_.now().steady + outcome.time,
                                     calls_.open(from, to, *method), from.user()};
    sink_.step(&request);
    return true;
}

bool AdminHandler::refuse_call(host::Connection& from, View beginning, const port::Rejection& why) {
    const auto head = host::read_head(beginning);
    const AdminMethod* method = head && head->type == host::message_call ? admin_method(head->method) : nullptr;
    if (method == nullptr) return false;
    port::Failure failure(why);
    failure.retry_after = {};
    from.answer_now([&](Bytes& out) {
        host::encode_refusal({head->format, head->number, method->name}, failure, out);
    });
    return true;
}

}  // namespace ashlar::server
