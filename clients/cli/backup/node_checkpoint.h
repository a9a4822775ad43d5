// Controls the checkpoint that one node creates for a backup, through the node's admin port.
//
// Calls are retried after transient failures. The destructor removes the checkpoint, and if that fails the node removes
// it later by itself.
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
    /// Asks the node to start the checkpoint, and with `count` to count its entries. Call wait_until_ready() next.
    Result<Done> begin(bool count);
    /// Waits until the checkpoint is ready, and fetches its list of files.
    Result<Done> wait_until_ready();
    /// Call this regularly while the checkpoint is in use, because the node removes a checkpoint that nobody asks
    /// about.
    Result<Done> keep_alive();
    /// Asks whether the node is still counting its entries. This also keeps the checkpoint alive.
    Result<bool> is_counting();
    /// Passes the file's content to `on_chunk` in chunks. Several threads may call this if each has its own link to the
    /// node.
    Result<Done> copy(Link& link, const thrift::CheckpointFile& file,
                      const std::function<Result<Done>(std::string_view)>& on_chunk) const;
    /// The address at which to open further links to the node.
    Endpoint endpoint() const { return node_->link->where(); }
    /// Removes the checkpoint. With `complete`, the node also records the time as that of its last successful backup.
    void remove(bool complete = false);

    const std::string& form() const { return form_; }
    /// The name of the node's storage engine. Empty for a node before 0.8.0.
    const std::string& engine() const { return engine_; }
    /// The number of entries in the checkpoint. Empty if the node does not count them.
    const std::optional<thrift::CheckpointCount>& count() const { return count_; }
    const std::vector<thrift::CheckpointFile>& files() const { return files_; }

private:
    template <class Answer, class Request>
    Result<Answer> ask(Link& link, void (thrift::AshlarAdminClient::*method)(Answer&, const Request&),
                       const Request& request) const;
    Result<thrift::CheckpointResponse> send_checkpoint_request(const thrift::CheckpointRequest& request);

    Asked* node_;
    std::int64_t number_ = 0;
    std::string form_, engine_;
    std::optional<thrift::CheckpointCount> count_;
    std::vector<thrift::CheckpointFile> files_;
    std::chrono::steady_clock::time_point asked_{};
};

}  // namespace ashlar::cli::backup
