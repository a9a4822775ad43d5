// Collects the load and size of each partition from all members, and answers the same request from other nodes.
//
// A member is left out if it is down or does not respond within two seconds, and the plan then
// names it. Calls that arrive during a survey share its result. Event loop only.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "member/members.h"
#include "tables/catalogue.h"

namespace ashlar::balance {

struct MeasuredNode {
    NodeId node;
    Duration counted{0};  ///< The period that the request counts cover.
    std::vector<wire::PartitionLoad> partitions;
    std::vector<wire::TableBytes> tables{};  ///< Empty if the node does not report table sizes.
    /// The node's replicator plugins, if it reports them (ring/replicators.h).
    std::vector<std::string> replicators{};
};

class LoadSurvey {
public:
    using Then = std::function<void(const port::Turn&, const std::vector<MeasuredNode>&)>;

    /// Returns the bytes that this node holds in each of the partitions that begin at these tokens.
    using Sizes = std::function<std::vector<std::uint64_t>(const std::vector<Token>&)>;
    /// Returns tokens that split this node's data in a range into pieces of about equal size.
    using Cuts = std::function<std::vector<Token>(const TokenRange&)>;

    LoadSurvey(const tables::Catalogue& catalogue, const member::Members& members, const StorageEngine& engine,
               Sizes sizes, Cuts cuts)
        : catalogue_(catalogue), members_(members), engine_(engine), sizes_(std::move(sizes)), cuts_(std::move(cuts)) {}

    /// Calls `then` with the result, possibly before it returns.
    void ask(const port::Turn& turn, Then then);
    void hear(const port::Turn& turn, NodeId from, const wire::LoadRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::LoadResponse& answer);
    void pump(const port::Turn& turn);
    Instant due() const { return asking_.empty() ? port::never : deadline_; }

private:
    MeasuredNode own(Instant now) const;
    std::vector<wire::PartitionLoad> loads() const;
    void end(const port::Turn& turn);

    const tables::Catalogue& catalogue_;
    const member::Members& members_;
    const StorageEngine& engine_;
    Sizes sizes_;
    Cuts cuts_;
    std::vector<Then> asking_;
    std::uint64_t ref_ = 0;
    Instant deadline_{0};
    std::set<NodeId> awaited_;
    std::vector<MeasuredNode> found_;
};

}  // namespace ashlar::balance
