#include "consensus/ballot_round.h"

#include <algorithm>
#include <utility>

namespace ashlar::consensus {

BallotRound::BallotRound(Epoch epoch, wire::Ballot ballot, std::vector<NodeId> voters, const std::vector<NodeId>& dead)
    : epoch_(epoch), ballot_(ballot), voters_(std::move(voters)), living_(voters_.size()), said_(voters_.size(), 0) {
    for (std::size_t i = 0; i < voters_.size(); ++i) {
        if (std::find(dead.begin(), dead.end(), voters_[i]) == dead.end()) continue;
        said_[i] = promise_bit | vote_bit;
        --living_;
    }
}

bool BallotRound::asks(NodeId voter) const {
    return std::binary_search(voters_.begin(), voters_.end(), voter);
}

bool BallotRound::has(NodeId voter, std::uint8_t bit) const {
    auto at = std::lower_bound(voters_.begin(), voters_.end(), voter);
    if (at == voters_.end() || *at != voter) return false;
    return (said_[static_cast<std::size_t>(at - voters_.begin())] & bit) != 0;
}

bool BallotRound::mark(NodeId voter, std::uint8_t bit) {
    auto at = std::lower_bound(voters_.begin(), voters_.end(), voter);
    if (at == voters_.end() || *at != voter) return false;
    std::uint8_t& said = said_[static_cast<std::size_t>(at - voters_.begin())];
    if ((said & bit) != 0) return false;
    said = static_cast<std::uint8_t>(said | bit);
    return true;
}

void BallotRound::promised(NodeId from, const wire::Ballot& accepted, View value) {
    if (!mark(from, promise_bit)) return;
    ++promises_;
    if (accepted.round == 0 || accepted <= earlier_) return;
    earlier_ = accepted;
    value_ = Bytes(value);
}

void BallotRound::accepted(NodeId from) {
    if (mark(from, vote_bit)) ++accepts_;
}

bool BallotRound::open() const {
    bool binding = epoch_.value == 1 && !has_earlier();
    return promises_ >= (binding ? voters_.size() : majority());
}

}  // namespace ashlar::consensus
