#include "import/key_requests.h"

namespace ashlar::cli::import {
namespace {

template <class Request>
Request addressed(const std::string& table, const KeyRequest& asked) {
    Request out;
    out.__set_table(table);
    out.__set_key(asked.key);
    out.__set_options(asked.options);
    return out;
}

void send_step(thrift::AshlarClient& client, const std::string& table, const KeyRequest& asked) {
    const KeyStep& step = asked.step;
    if (step.kind == KeyStep::Kind::read) {
        client.send_get(addressed<thrift::GetRequest>(table, asked));
    } else if (step.kind == KeyStep::Kind::remove) {
        auto request = addressed<thrift::RemoveRequest>(table, asked);
        if (!asked.context.empty()) request.__set_context(asked.context);
        client.send_remove(request);
    } else if (step.kind == KeyStep::Kind::mark) {
        auto request = addressed<thrift::SettleRequest>(table, asked);
        request.__set_request_id(asked.options.request_id);
        client.send_settle(request);
    } else if (step.kind == KeyStep::Kind::put_if) {
        auto request = addressed<thrift::PutIfRequest>(table, asked);
        request.__set_value(step.value);
        request.__set_expected(asked.context);
        step.expiry.set(request);
        client.send_put_if(request);
    } else {
        auto request = addressed<thrift::PutRequest>(table, asked);
        request.__set_value(step.value);
        if (!asked.context.empty()) request.__set_context(asked.context);
        if (step.kind == KeyStep::Kind::operation) request.__set_operation(true);
        if (step.written_us) request.__set_written_us(*step.written_us);
        step.expiry.set(request);
        client.send_put(request);
    }
}

KeyReply receive_step(thrift::AshlarClient& client, KeyStep::Kind kind) try {
    KeyReply out;
    if (kind == KeyStep::Kind::read) {
        thrift::GetResponse answer;
        client.recv_get(answer);
        out.context = answer.context;
        out.found = !answer.values.empty();
    } else if (kind == KeyStep::Kind::remove) {
        thrift::RemoveResponse answer;
        client.recv_remove(answer);
        out.context = answer.context;
    } else if (kind == KeyStep::Kind::mark) {
        thrift::SettleResponse answer;
        client.recv_settle(answer);
    } else if (kind == KeyStep::Kind::put_if) {
        thrift::PutIfResponse answer;
        client.recv_put_if(answer);
        if (answer.stored) return out;
        out.refusal.error_code = client::api.ERROR_CONFLICT;
        out.refusal.detail = "the key has been written since it was read";
    } else {
        thrift::PutResponse answer;
        client.recv_put(answer);
        out.context = answer.context;
    }
    return out;
} catch (const thrift::StoreError& refusal) {
    return {refusal, {}};
}

}  // namespace

Result<std::vector<KeyReply>> exchange(Session& session, const std::string& table,
                                       std::span<const KeyRequest> requests) {
    struct Replies {
        std::int32_t status = client::api.STATUS_OK;  // Connection::ask() requires this member.
        std::vector<KeyReply> all;
    };
    auto replies = session.data.ask(Repeat::never, [&](thrift::AshlarClient& client) {
        for (const KeyRequest& request : requests) send_step(client, table, request);
        Replies out;
        for (const KeyRequest& request : requests) out.all.push_back(receive_step(client, request.step.kind));
        return out;
    });
    if (!replies) return replies.failure();
    return std::move(replies->all);
}

}  // namespace ashlar::cli::import
