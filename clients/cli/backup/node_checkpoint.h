// The checkpoint that one node makes for a backup, through its admin port.
//
// Calls that fail for a moment are repeated. The node removes the checkpoint when this object goes, or by itself later.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connection/jobs.h"

namespace ashlar::cli::backup {

class NodeCheckpoint {
public:
    using Link = Connection<thrift::AshlarAdminClient>;

    explicit NodeCheckpoint(Asked& node) : node_(&node) {}
    ~NodeCheckpoint() { remove(); }
    NodeCheckpoint(NodeCheckpoint&& other) noexcept;
    NodeCheckpoint& operator=(NodeCheckpoint&&) = delete;

    const thrift::StatusResponse& node() const { return node_->status; }
    /// Begins it. Without an answer that it is made: follow().
    Result<Done> begin(bool count);
    /// Waits until it is ready, and lists its files.
    Result<Done> follow();
    /// The node keeps it as long as somebody asks; call it now and then while it is read.
    Result<Done> keep();
    /// Asks whether the node is still counting its entries. This keeps the checkpoint, too.
    Result<bool> is_counting();
    /// Any thread, each with a link to this node of its own.
    Result<Done> copy(Link& link, const thrift::CheckpointFile& file,
                      const std::function<Result<Done>(std::string_view)>& take) const;
    /// For such a link.
    Endpoint endpoint() const { return node_->link->where(); }
    /// `complete`: it is in a backup, and the node remembers when.
    void remove(bool complete = false);

    const std::string& form() const { return form_; }
    /// Empty for a node before 0.8.0.
    const std::string& engine() const { return engine_; }
    /// Empty if the node does not count.
    const std::optional<thrift::CheckpointCount>& count() const { return count_; }
    const std::vector<thrift::CheckpointFile>& files() const { return files_; }

private:
    template <class Answer, class Request>
    Result<Answer> ask(Link& link, void (thrift::AshlarAdminClient::*method)(Answer&, const Request&),
                       const Request& request) const;
    Result<thrift::CheckpointResponse> tell(const thrift::CheckpointRequest& request);

    Asked* node_;
    std::int64_t number_ = 0;
    std::string form_, engine_;
    std::optional<thrift::CheckpointCount> count_;
    std::vector<thrift::CheckpointFile> files_;
    std::chrono::steady_clock::time_point asked_{};
};

}  // namespace ashlar::cli::backup
