// Tracks the anti-entropy requests that await a response. A request is retried after a timeout, and fails after a few
// tries.
//
// All of these requests are idempotent. If a peer reports that it is overloaded, the request is retried after a pause.
// A peer that is up but does not respond at all is treated as down, except for an occasional request, because it would
// otherwise delay all rounds with the other replicas. Each running round has only a few requests open. Event loop only.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "kit/bytes.h"
#include "member/members.h"
#include "wire/codec.h"

namespace ashlar::repair {

class PendingRequests {
public:
    /// Receives the response, whose views are valid during the call, or nullptr if none arrived.
    using Then = std::function<void(const port::Turn&, const wire::Message*)>;

    /// `first_ref`, the first request ID, is random so that responses from before a restart match no request.
    PendingRequests(member::Members& members, std::uint64_t first_ref) : members_(members), refs_(first_ref) {}

    /// Assigns an ID to the request and sends it.
    template <class Ask>
    void ask(const port::Turn& turn, NodeId to, port::Channel channel, Ask question, Then then) {
        question.ref = wire::Ref{++refs_};
        Open& open = open_[question.ref.value];
        open.to = to;
        open.channel = channel;
        open.patience = timeout_of(question);
        wire::encode(question, open.bytes);
        open.then = std::move(then);
        send(turn, open);
    }
    /// Calls `then` after a pause.
    void later(const port::Turn& turn, Duration pause, std::function<void(const port::Turn&)> then) {
        pauses_.emplace(turn.now.steady + pause, std::move(then));
    }
    /// Handles a response, and ignores it if no request waits for it. May end the request.
    void hear(const port::Turn& turn, NodeId from, const wire::Message& answer);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Drops all requests; no `then` is called any more.
    void stop();

private:
    struct Open {
        NodeId to;
        port::Channel channel = port::Channel::background;
        Bytes bytes;
        Duration patience;
        Instant again;
        unsigned tries = 0;
        bool said = false;  ///< The request has been sent at least once.
        Then then;
    };
    /// A peer that does not answer, though it is not down.
    struct UnresponsivePeer {
        Instant ask_at{0};  ///< Until this time, the peer is treated as down.
        Duration pause{0};
    };
    /// Hash requests get a long timeout, because the peer may have to scan all of its data.
    static Duration timeout_of(const wire::HashRequest&) { return seconds(10); }
    static Duration timeout_of(const wire::GroupRequest&) { return seconds(10); }
    /// A request for a survey of all members may have to wait for the next survey, and then for a silent member.
    static Duration timeout_of(const wire::ClearRequest& ask) { return seconds(ask.of_all ? 15 : 3); }
    template <class Ask>
    static Duration timeout_of(const Ask&) {
        return seconds(3);
    }
    void send(const port::Turn& turn, Open& open);
    bool worth_waiting_for(const port::Turn& turn, NodeId peer);
    void fell_silent(const port::Turn& turn, NodeId peer);

    member::Members& members_;
    std::uint64_t refs_;
    std::map<std::uint64_t, Open> open_;
    std::map<NodeId, UnresponsivePeer> unresponsive_;
    std::multimap<Instant, std::function<void(const port::Turn&)>> pauses_;
};

}  // namespace ashlar::repair
