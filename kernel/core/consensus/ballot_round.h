// Counts the responses to one ballot on one epoch: the promises, the values accepted before, and the votes.
//
// A majority of the voters decides. The first ballot of the founders needs the promise of every founder, since the
// promise binds it to the list. Once any founder has accepted a value, all of them are bound, so a majority is enough
// to finish. Pure.
//
// If half of the voters or more are force-removed, all the others must promise and vote. With exactly half, every
// earlier majority included one of them. With more, only a recovery may be decided this way (recovery.h).
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/types.h"
#include "wire/message.h"

namespace ashlar::consensus {

class BallotRound {
public:
    BallotRound() = default;
    /// `voters`: sorted, without duplicates. `dead`: who never answers again.
    BallotRound(Epoch epoch, wire::Ballot ballot, std::vector<NodeId> voters, const std::vector<NodeId>& dead = {});

    bool asks(NodeId voter) const;
    /// Ignores nodes without a vote and repeated responses.
    void promised(NodeId from, const wire::Ballot& accepted, View value);
    void accepted(NodeId from);

    /// Enough promises: a value may be put to the vote. It must be earlier() if there is one.
    bool open() const;
    /// Enough votes: the value is decided.
    bool decided() const { return accepts_ >= majority(); }
    bool has_earlier() const { return earlier_.round != 0; }
    const Bytes& earlier() const { return value_; }
    const wire::Ballot& earlier_ballot() const { return earlier_; }

    bool has_promise(NodeId voter) const { return has(voter, promise_bit); }
    bool has_vote(NodeId voter) const { return has(voter, vote_bit); }
    Epoch epoch() const { return epoch_; }
    const wire::Ballot& ballot() const { return ballot_; }
    const std::vector<NodeId>& voters() const { return voters_; }

private:
    static constexpr std::uint8_t promise_bit = 1;
    static constexpr std::uint8_t vote_bit = 2;
    std::size_t majority() const {
        return living_ != 0 && living_ * 2 <= voters_.size() ? living_ : voters_.size() / 2 + 1;
    }
    bool has(NodeId voter, std::uint8_t bit) const;
    bool mark(NodeId voter, std::uint8_t bit);

    Epoch epoch_;
    wire::Ballot ballot_;
    std::vector<NodeId> voters_;
    std::size_t living_ = 0;
    std::vector<std::uint8_t> said_;  ///< bits for each voter; all of them for the dead, who do not count
    std::size_t promises_ = 0;
    std::size_t accepts_ = 0;
    wire::Ballot earlier_;  ///< the highest ballot accepted before
    Bytes value_;           ///< its value
};

}  // namespace ashlar::consensus
