// Asks the members what each partition costs them and how large it is, and answers when others ask.
//
// Who is down, runs an older version or does not answer within two seconds is left out: a plan says whose figures it
// lacks. Requests that come meanwhile share the answers. Loop only.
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
    Duration counted{0};  ///< in so much time
    std::vector<wire::PartitionLoad> partitions;
    std::vector<wire::TableBytes> tables{};  ///< none: it does not say
    std::vector<std::string> replicators{};  ///< the same (ring/replicators.h)
};

class LoadSurvey {
public:
    using Then = std::function<void(const port::Turn&, const std::vector<MeasuredNode>&)>;

    /// Bytes that this node has in the partitions that begin with these tokens.
    using Sizes = std::function<std::vector<std::uint64_t>(const std::vector<Token>&)>;
    /// Tokens at which what this node has there can be cut, so that the pieces hold about as much.
    using Cuts = std::function<std::vector<Token>(const TokenRange&)>;

    LoadSurvey(const tables::Catalogue& catalogue, const member::Members& members, const StorageEngine& engine,
               Sizes sizes, Cuts cuts)
        : catalogue_(catalogue), members_(members), engine_(engine), sizes_(std::move(sizes)), cuts_(std::move(cuts)) {}

    /// Calls `then` now or later.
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
