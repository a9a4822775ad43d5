// Checks that enough members are up to agree on a ring change, and that their versions support it. Use it only on the
// event loop.
#pragma once

#include "balance/load_survey.h"
#include "balance/version_check.h"

namespace ashlar::server {

class AgreementCheck : public balance::VersionCheck {
public:
    using VersionCheck::VersionCheck;

    /// Fails with unavailable unless a majority of the members that vote on metadata changes is up. The error names the
    /// nodes that are down. A minority is accepted if `allowed` contains "no-majority" and all voters that are down are
    /// in `dead`, the nodes to force-remove.
    Result<void> enough_are_up(const std::vector<NodeId>& dead, const std::vector<std::string>& allowed) const;
    /// Fails, naming the nodes, unless every member supports a change of the replicator and has a matching plugin.
    Result<void> all_have(const std::string& replicator, const std::vector<balance::MeasuredNode>& measured) const;
    /// Fails unless every member can plan a ring whose partitions were doubled.
    Result<void> all_support_doubling() const;
};

}  // namespace ashlar::server
