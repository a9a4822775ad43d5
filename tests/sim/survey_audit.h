// Checks the survey that precedes a tombstone purge. The survey asks every member whether it is "clear", which means
// that it has neither undelivered hints nor data of partitions that it no longer replicates.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "ashlar/ring.h"
#include "wire/message.h"

namespace ashlar::sim {

class SurveyAudit {
public:
    void heard(NodeId from, const wire::Message& message, const Ring& ring);
    /// Checks a survey message that the node sends, and describes any violation. The node may report itself clear only
    /// for the ring that it was asked about. Before it reports that all members are clear, it must have asked each of
    /// them after the request arrived, and got "clear" from each.
    std::optional<std::string> said(NodeId self, NodeId to, const wire::Message& message);

private:
    struct Request {
        std::uint64_t arrived = 0;  ///< The value of `events_` on arrival.
        wire::ClearRequest message;
        bool is_of_own_ring = false;
        std::vector<Member> members;
    };
    struct Question {
        std::uint64_t sent = 0;
        Epoch epoch;
    };
    std::uint64_t events_ = 0;
    std::map<std::pair<NodeId, std::uint64_t>, Request> requests_;  ///< By sender and message reference.
    std::map<std::uint64_t, Question> questions_;                   ///< By message reference.
    /// For each node and epoch, when the latest question that the node answered with "clear" was sent, as a value of
    /// `events_`.
    std::map<std::pair<NodeId, Epoch>, std::uint64_t> clear_;
};

}  // namespace ashlar::sim
