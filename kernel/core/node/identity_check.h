// Asks the other members what they remember of this node, before it begins an incarnation (first_start.h).
//
// The disk may be an outdated copy, such as a backup or a snapshot. The node must not start then, because it would
// bring back data that the others have deleted and purged. The disk may also be a clone of a node that runs elsewhere.
// If no member answers within `patience_most`, the start continues. A single member that contradicts most others is
// ignored. Meanwhile, the node answers the same question from other starting nodes.
//
// The node then announces its new incarnation, and creates no version until other members know of it. Otherwise an
// outdated copy could not be told from the current disk. It waits only for the members that answered the question.
//
// This class returns its messages instead of sending them. Call pump() whenever due() has come, until over() is true.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "node/remembered_identity.h"
#include "port/limits.h"

namespace ashlar::node {

class IdentityCheck {
public:
    static constexpr Duration ask_every = milliseconds(250);
    /// How long to wait for the first answer, and after that for the remaining answers.
    static constexpr Duration patience_most = seconds(2);
    static constexpr Duration others_most = milliseconds(300);
    /// How long to wait for the remaining answers if all so far are from starting members, whose disks may be outdated.
    static constexpr Duration starting_most = seconds(1);
    /// How long to wait for each new heartbeat of a suspected duplicate: a process with this identity elsewhere.
    static constexpr Duration sign_most = milliseconds(2500);
    /// After this many new heartbeats, the duplicate process is assumed to be running. Fewer could be delayed gossip.
    static constexpr std::uint32_t signs_enough = 3;
    /// How long to wait for other members to learn of the announced incarnation.
    static constexpr Duration announced_most = seconds(1);

    struct Letter {
        std::string to;  ///< The host:port of the receiver's background transport.
        wire::Message message;
    };

    /// `self` is this node's gossip entry. The `seeds` are asked in addition to the addresses in the node metadata. A
    /// node that is alone, or is not a member of its ring, asks nobody.
    IdentityCheck(const ledger::State& state, wire::RosterEntry self, const std::vector<std::string>& seeds,
                  const LastRun& last_run = {}, WallTime now = WallTime{0},
                  Duration tombstone_grace = port::Limits{}.tombstone_grace);

    std::vector<Letter> pump(Instant now);
    /// Handles a message and returns the responses. `proven_name` is the name in the sender's certificate, if any.
    std::vector<Letter> hear(const wire::Sender& from, View proven_name, const wire::Message& message, Instant now);
    bool over(Instant now) const;
    Instant due() const { return ask_at_; }
    /// Returns the result once over() is true. Fails with conflict if the disk is judged outdated.
    Result<RememberedIdentity> past() const;
    /// Starts announcing the new incarnation. From now on, over() is true once other members know of it.
    void announce(std::uint32_t life);
    /// If another process has announced the same incarnation and this one must give way to it, returns that process's
    /// address. Otherwise returns an empty string.
    std::string rival_at() const;

private:
    /// One member's answer: its record of this node.
    struct Memory {
        wire::RosterEntry entry;
        std::uint32_t signs = 0;  ///< How often the member has reported a newer heartbeat since it was first asked.
    };
    bool speaks_as_itself(NodeId sender, View proven_name) const;
    DiskVerdict judge() const;
    bool is_confirmed(const DiskVerdict& verdict) const;
    const Memory* latest() const;
    bool runs_elsewhere() const;
    bool is_complete() const { return memories_.size() + 1 >= state_.agreed.members().size(); }
    /// Whether any answer is from a member that is running, as opposed to one that is also just starting.
    bool has_witness() const;

    const ledger::State& state_;
    wire::RosterEntry self_;
    const DiskRecord disk_;
    const Duration tombstone_grace_;
    const WallTime started_;
    std::vector<std::string> addresses_;
    std::map<NodeId, Memory> memories_;
    std::string duplicate_at_;  ///< The address from which another process with this identity has answered.
    Instant sign_{-1};          ///< When a member last reported a newer heartbeat for this identity.
    std::map<NodeId, std::string> informed_;  ///< The address that each member has recorded for the new incarnation.
    WallTime own_showed_{0};                  ///< This node's wall-clock time when other members last heard from it.
    WallTime others_show_{0};                 ///< The latest time that another member's clock has shown.
    Epoch epoch_;                             ///< The latest epoch that another member has reported.
    bool announces_ = false;
    Instant began_{-1};  ///< When this node began to query the members or, later, to announce its incarnation.
    Instant first_heard_{-1};
    Instant ask_at_{0};
};

}  // namespace ashlar::node
