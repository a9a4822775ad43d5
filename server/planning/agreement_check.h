// Checks that enough members are up to agree on a ring change, and that all of them have the plugins that it needs. Use
// it only on the event loop.
#pragma once

#include "balance/load_survey.h"
#include "balance/node_names.h"

namespace ashlar::server {

class AgreementCheck {
public:
    AgreementCheck(const ledger::Changes& changes, member::Members& members)
        : changes_(changes), members_(members), names_(changes, members) {}

    /// Fails with unavailable unless a majority of the members that vote on metadata changes is up. The error names the
    /// nodes that are down. A minority is accepted if `allowed` contains "no-majority" and all voters that are down are
    /// in `dead`, the nodes to force-remove.
    Result<void> enough_are_up(const std::vector<NodeId>& dead, const std::vector<std::string>& allowed) const;
    /// Fails, naming the nodes, unless every member has a matching plugin for the replicator.
    Result<void> all_have(const std::string& replicator, const std::vector<balance::MeasuredNode>& measured) const;

private:
    const ledger::Changes& changes_;
    member::Members& members_;
    balance::NodeNames names_;
};

}  // namespace ashlar::server
