// The file in which a follower keeps its position, as one line of base64. The node verifies the position itself.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/result.h"

namespace ashlar::cli::follow {

class PositionFile {
public:
    /// Locks the file against other followers, and reads it. A missing file means that there is no position yet; any
    /// other problem is an error.
    static Result<std::unique_ptr<PositionFile>> open(const std::string& path);
    PositionFile(const PositionFile&) = delete;
    ~PositionFile();

    const std::optional<std::string>& position() const { return position_; }
    /// Replaces the file atomically and durably.
    Result<Done> save(const std::string& position);
    /// Returns the failure for a file whose position cannot be used, with advice.
    Failure unusable(Failure why) const;

private:
    explicit PositionFile(std::string path) : path_(std::move(path)) {}
    Result<Done> lock();
    Result<Done> read();

    std::string path_;  ///< The path as the user gave it.
    std::string real_;  ///< The path with symbolic links resolved, so that all names of the file share one lock.
    int lock_ = -1;
    std::optional<std::string> position_;
};

}  // namespace ashlar::cli::follow
