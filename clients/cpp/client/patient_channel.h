// A connection for the long polls of a watch or a change feed. It retries transient failures without limit.
#pragma once

#include "Ashlar.h"
#include "client/channel.h"

namespace ashlar::client {

/// The duration of one long poll. A node that hangs is noticed only after this time plus the request timeout.
inline constexpr std::int32_t usual_wait_ms = 10'000;

class PatientChannel {
public:
    struct Hooks {
        std::function<bool()> is_cancelled;  ///< required; called at least ten times a second
        /// Receives each fault that will be retried, and null after each successful call.
        std::function<void(const Fault*)> report = {};
    };

    /// Takes the settings of `channel`, but not its connection.
    PatientChannel(Channel channel, Hooks hooks);

    /// Returns nothing if the call was cancelled, and throws the Fault if it is permanent or `gives_up` selects it.
    /// `wait_ms` is how long the request allows the node to wait.
    template <class Request, class Response>
    std::optional<Response> ask(void (thrift::AshlarClient::*method)(Response&, const Request&), const Request& request,
                                std::int32_t wait_ms = 0, const Channel::GoOn& gives_up = {}) {
        std::optional<Response> out;
        const auto attempt = [&](const std::shared_ptr<Wire>& wire) {
            (thrift::AshlarClient(wire).*method)(out.emplace(), request);
            return out->status;
        };
        if (!run(attempt, wait_ms, gives_up)) out.reset();
        return out;
    }
    /// Makes the next call go to another node.
    void move_on() { channel_.move_on(); }
    /// Reports a problem that persists although calls succeed. An empty `problem` reports that it is over.
    void set_problem(std::optional<Fault> problem);
    /// Sleeps, unless it is cancelled first.
    void pause(std::int64_t ms) const;

private:
    bool run(const Channel::Attempt& attempt, std::int32_t wait_ms, const Channel::GoOn& gives_up);

    Channel channel_;
    Hooks hooks_;
    std::int64_t silence_ms_;
    std::optional<Fault> problem_;
};

}  // namespace ashlar::client
