// Runs the library's scans and retried writes on the command's connection, and produces their error messages.
#pragma once

#include "client/pages.h"
#include "connection/session.h"

namespace ashlar::cli {

/// Whether the node's error says when to try again, as it does at a table's rate limit.
inline bool asks_to_wait(const Fault& fault) {
    return fault.refusal.__isset.retry_after_ms;
}

/// Hands each page to `on_page`, which returns whether to go on.
Result<Done> each_page(Session& session, client::Pages& pages,
                       const std::function<bool(const thrift::ScanResponse&)>& on_page);

/// Asks a node whether the table is serial. False also for a table that does not exist or that the user may not see.
Result<bool> is_serial_table(Session& session, const std::string& table);

using WriteAsker = std::function<Result<Done>(const client::Retries&, const GoOn&)>;

/// Runs the write `ask` with a request ID, and retries it. While no attempt can have been applied, `otherwise` decides
/// which failures to retry. Once an attempt has had an unknown outcome, retries continue for one more timeout period,
/// as far as the library's rules allow for `resend`.
Result<Done> write_key(Session& session, const std::string& table, const std::string& key,
                       thrift::RequestOptions& options, Resend resend, const GoOn& otherwise, const WriteAsker& ask);

/// Corrects the response to a retry in a table that is not serial, where the retry may have found the first attempt's
/// result. Throws a Fault if the response does not show whether the write was applied.
void correct_for_retry(const thrift::PutIfRequest& request, thrift::PutIfResponse& response);
void correct_for_retry(const thrift::RemoveRequest& request, thrift::RemoveResponse& response);

/// Performs write_key() for a single call of the generated client.
template <class Response, class Request>
Result<Response> write_with_retries(Session& session, void (thrift::AshlarClient::*call)(Response&, const Request&),
                                    Request request, Resend resend, const GoOn& otherwise = {}) {
    request.__isset.options = true;
    Result<Response> answer = Response();
    const auto ask = [&](const client::Retries& retries, const GoOn& go_on) {
        const auto attempt = [&](thrift::AshlarClient& node) {
            retries.check_attempt();
            Response out;
            (node.*call)(out, request);
            if constexpr (requires { correct_for_retry(request, out); })
                if (retries.doubt && retries.kind != client::TableKind::serial) correct_for_retry(request, out);
            return out;
        };
        answer = session.data.ask(Repeat::never, attempt, go_on);
        return answer ? Result<Done>(Done{}) : answer.failure();
    };
    const auto done = write_key(session, request.table, request.key, request.options, resend, otherwise, ask);
    return done ? answer : done.failure();
}

}  // namespace ashlar::cli
