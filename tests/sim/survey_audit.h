// Before tombstones are purged, a survey asks if each member is clear of hints and stray data. This checks the answers.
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
    /// Checks a message that the node sends, and describes any violation. A node may report itself clear only for the
    /// ring that it was asked about. It may report all members clear only if each of them confirmed that in response to
    /// a question that was sent after the request arrived.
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
    /// For each node and epoch, when the last question was sent that the node answered with "clear".
    std::map<std::pair<NodeId, Epoch>, std::uint64_t> clear_;
};

}  // namespace ashlar::sim
