// Retries a write of one key whose outcome is unknown, where the table makes that safe (docs/client_author.md).
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "connection/patience.h"
#include "connection/session.h"

namespace ashlar::cli {

/// In which tables a write may be sent again with the same request ID.
enum class Resend : std::uint8_t {
    never,               ///< a CRDT operation, which another node would apply a second time
    if_serial,           ///< it replaces whatever it finds, so a second attempt could undo another client's write
    unless_latest_wins,  ///< it replaces only what its causal context names
};

/// Asks a node whether the table is serial. False also for a table that does not exist or that the user may not see.
Result<bool> is_serial_table(Session& session, const std::string& table);

class WriteRetries {
public:
    /// Gives `options` a request ID unless it has one. All arguments must outlive this object.
    WriteRetries(Session& session, const std::string& table, const std::string& key, thrift::RequestOptions& options,
                 Resend resend);

    /// After a failed attempt: whether to send the request again. Pauses first, and marks the options as a retry.
    /// Retries go on for one more timeout after the first attempt with an unknown outcome.
    bool go_on(const Failure& failure);
    /// What to report once go_on() has said no. If the outcome is unknown, it says how to find out.
    Failure outcome(const Failure& last) const;

private:
    bool pause_after(const Failure& failure);
    Result<bool> is_safe_to_resend();

    Session& session_;
    const std::string &table_, &key_;
    thrift::RequestOptions& options_;
    const Resend resend_;
    Patience patience_;
    std::optional<Failure> doubt_;  ///< the first failure after which the write may have been applied
    std::chrono::steady_clock::time_point deadline_;
    bool is_safe_ = false, is_serial_ = false;
};

/// Sends `request` by `call`, a method of the client, until its outcome is known or cannot be learned.
template <class Response, class Request, class Client>
Result<Response> write_with_retries(Session& session, void (Client::*call)(Response&, const Request&), Request request,
                                    Resend resend) {
    request.__isset.options = true;
    WriteRetries retries(session, request.table, request.key, request.options, resend);
    for (;;) {
        auto answer = session.data.ask(Repeat::never, [&](auto& client) {
            Response out;
            (client.*call)(out, request);
            return out;
        });
        if (answer) return answer;
        if (!retries.go_on(answer.failure())) return retries.outcome(answer.failure());
    }
}

}  // namespace ashlar::cli
