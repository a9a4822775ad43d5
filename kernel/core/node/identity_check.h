// Asks the other members how far this node had come, before it begins an incarnation (first_start.h).
//
// Its disk may be an older copy: a backup, or a machine set back to a snapshot. Then the node must not continue, or it
// would bring back what the others have deleted and purged. Or the disk is a clone, and the node runs elsewhere. If
// nobody answers within patience_most, nothing is known and the start goes on. A single member that contradicts most
// others is not believed. The same question from other nodes is answered meanwhile.
//
// Then the node announces the new incarnation, and names nothing before others know of it: otherwise an older copy
// could not be told from the newest one. It only waits for members that answered the question.
//
// Sends nothing itself. Deterministic, loop only. Call pump() when due() has come, until over().
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "node/remembered_identity.h"

namespace ashlar::node {

class IdentityCheck {
public:
    static constexpr Duration ask_every = milliseconds(250);
    /// How long to wait for the first answer, then for those of the others.
    static constexpr Duration patience_most = seconds(2);
    static constexpr Duration others_most = milliseconds(300);
    /// The latter, while all answers come from ledgers: members that start at the same time may be older copies too.
    static constexpr Duration starting_most = seconds(1);
    /// How long to wait for a sign of life from the address where the node is said to run, and for each further one.
    static constexpr Duration sign_most = milliseconds(2500);
    /// After so many signs the node is taken to run there. Fewer may be old gossip that still goes round.
    static constexpr std::uint32_t signs_enough = 3;
    /// How long to wait until others know of the announced incarnation.
    static constexpr Duration announced_most = seconds(1);

    struct Letter {
        std::string to;  ///< host:port of the background transport
        wire::Message message;
    };

    /// `self`: this node's roster entry; `seeds`: addresses beside those in its ledger. A node that is alone, or not in
    /// its ring, has nobody to ask.
    IdentityCheck(const ledger::State& state, wire::RosterEntry self, const std::vector<std::string>& seeds,
                  const LastRun& last_run = {}, WallTime now = WallTime{0});

    std::vector<Letter> pump(Instant now);
    /// The messages to send in response. `proven_name`: see port::Heard.
    std::vector<Letter> hear(const wire::Sender& from, View proven_name, const wire::Message& message, Instant now);
    bool over(Instant now) const;
    Instant due() const { return ask_at_; }
    /// Call when it is over. Fails with conflict if the disk is an older copy, and says what to do.
    Result<RememberedIdentity> past() const;
    /// The incarnation has begun. From now on it is over when others know of that.
    void announce(std::uint32_t life);
    /// Call when that is over: the address of another process that announced the same incarnation and wins; empty:
    /// none.
    std::string rival_at() const;

private:
    /// What a member remembers of this node.
    struct Memory {
        wire::RosterEntry entry;
        std::uint32_t signs = 0;  ///< newer heartbeats of that incarnation it has heard since it was first asked
    };
    enum class Finding : std::uint8_t {
        unknown,
        same,       ///< no member knows more than this disk
        elsewhere,  ///< the same, but it was last heard at another address, and had not said that it stops
        older,      ///< this disk is the older copy
    };
    bool speaks_as_itself(NodeId sender, View proven_name) const;
    bool is_later(const Memory& memory) const;
    Finding finding() const;
    const Memory* latest() const;
    bool lives_elsewhere() const;
    bool is_complete() const { return memories_.size() + 1 >= state_.agreed.members().size(); }
    /// Whether a member that kept running meanwhile has answered.
    bool has_witness() const;

    const ledger::State& state_;
    wire::RosterEntry self_;
    const LastRun last_run_;
    const WallTime started_;
    std::vector<std::string> addresses_;
    std::map<NodeId, Memory> memories_;
    std::string double_at_;  ///< where another process with this identity answered itself
    Instant sign_{-1};       ///< the last sign of a node elsewhere
    std::map<NodeId, std::string>
        told_;                 ///< members that know of the announced incarnation, and the address they know for it
    WallTime own_showed_{0};   ///< this node's clock when others last heard it
    WallTime others_show_{0};  ///< the latest clock of the others
    Epoch epoch_;              ///< the latest that any of them has
    bool announces_ = false;
    Instant began_{-1};  ///< of the question, then of the announcement
    Instant first_heard_{-1};
    Instant ask_at_{0};
};

}  // namespace ashlar::node
