// Checks one node's responses in the surveys that permit purges, against the messages that really reached the node.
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
    /// A node may say that it is clear only in the ring that it was asked about. It may say that all are only if every
    /// other member of that ring said so in response to a question that was sent after the request had arrived.
    std::optional<std::string> said(NodeId self, NodeId to, const wire::Message& message);

private:
    struct Request {
        std::uint64_t arrived = 0;  ///< in the order of `events_`
        wire::ClearRequest message;
        bool is_of_own_ring = false;
        std::vector<Member> members;
    };
    struct Question {
        std::uint64_t sent = 0;
        Epoch epoch;
    };
    std::uint64_t events_ = 0;
    std::map<std::pair<NodeId, std::uint64_t>, Request> requests_;  ///< by sender and ref
    std::map<std::uint64_t, Question> questions_;                   ///< by ref
    std::map<std::pair<NodeId, Epoch>, std::uint64_t> clear_;       ///< Question::sent of the last that it confirmed
};

}  // namespace ashlar::sim
