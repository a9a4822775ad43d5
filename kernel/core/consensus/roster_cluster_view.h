// The ClusterView of a running node, taken from member::Members.
#pragma once

#include "consensus/cluster_view.h"
#include "ledger/changes.h"
#include "ledger/noted_name.h"
#include "member/members.h"

namespace ashlar::consensus {

class RosterClusterView final : public ClusterView {
public:
    RosterClusterView(member::Members& members, const ledger::Changes& changes)
        : members_(members), changes_(changes) {}
    port::Peer peer(NodeId node) const override { return members_.peer(node, port::Channel::background); }
    std::vector<PeerView> all() const override {
        std::vector<PeerView> out;
        const std::vector<member::MemberStatus> standings = members_.standings();
        out.reserve(standings.size());
        for (const member::MemberStatus& standing : standings)
            out.push_back(PeerView{standing.entry, standing.state, standing.is_hearsay});
        return out;
    }
    wire::RosterEntry& self() override { return members_.self(); }
    std::string noted_name(NodeId node) const override {
        return std::string(ledger::noted_name(changes_.state(), node));
    }

private:
    member::Members& members_;
    const ledger::Changes& changes_;
};

}  // namespace ashlar::consensus
