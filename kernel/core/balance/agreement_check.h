// Whether the members can agree on a change of the ring now, and whether all of them can read it. Loop only.
#pragma once

#include "balance/load_survey.h"
#include "balance/named_edits.h"

namespace ashlar::balance {

class AgreementCheck {
public:
    AgreementCheck(const ledger::Changes& changes, member::Members& members)
        : changes_(changes), members_(members), names_(changes, members) {}

    /// Fails with unavailable, and names who is down, if too few voters are up. Any number of them is enough to
    /// force-remove all the others as `dead`, if "no-majority" is allowed.
    Result<void> enough_are_up(const std::vector<NodeId>& dead, const std::vector<std::string>& allowed) const;
    /// Fails with unsupported, and names them, if members or newcomers are too old to read partitions that move. Who is
    /// given up for dead is not asked.
    Result<void> all_can_read(const RingEdit& edit) const;
    /// Whether all of them read a state in which a plan has overtaken partitions that are changing owners.
    bool may_overtake(const RingEdit& edit) const;
    /// Fails with unsupported, and names them, if a member cannot read which replicator counts, or lacks the plugin.
    Result<void> all_have(const std::string& replicator, const std::vector<MeasuredNode>& measured) const;
    /// Fails unless every member can plan a ring whose partitions were doubled.
    Result<void> all_support_doubling() const;

private:
    /// The newest protocol that the node speaks, or spoke when it was heard last; 0: not known.
    std::uint8_t protocol_of(NodeId node) const;
    /// Those that speak no protocol as new as this.
    std::vector<NodeId> below(std::uint8_t protocol, const RingEdit& edit) const;

    const ledger::Changes& changes_;
    member::Members& members_;
    NamedEdits names_;
};

}  // namespace ashlar::balance
