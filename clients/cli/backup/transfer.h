// Files of checkpoints on their way into a backup's place, several at a time, and the proof that they are there.
//
// Each file gets a name that was never used: what becomes of a copy that failed concerns no backup. A file that fails
// is tried again where a command stores it, for networks fail now and then.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "backup/manifest.h"
#include "backup/node_checkpoint.h"
#include "backup/store.h"
#include "output/progress.h"

namespace ashlar::cli::backup {

/// One file that a checkpoint has, and what becomes of it.
struct Job {
    std::size_t node = 0;  ///< which of the checkpoints
    thrift::CheckpointFile from;
    BackupFile file;
    bool copied = false;  ///< it is new in the place
};

/// A list of a backup, tried as often as a file.
Result<Done> store_text(Store& store, const std::string& name, const std::string& text);

class Transfer {
public:
    Transfer(Store& store, Session& session, const std::vector<NodeCheckpoint>& checkpoints, std::size_t lanes)
        : store_(store), session_(session), checkpoints_(checkpoints), lanes_(lanes) {}

    /// Copies each, and calls `copied` after it, one call at a time; `meanwhile` on the caller's thread.
    Result<Done> copy(std::vector<Job*>& jobs, ByteProgress& progress, const std::function<Result<Done>(Job&)>& copied,
                      const std::function<Result<Done>()>& meanwhile);
    /// Reads files in the place again, those first that were read longest ago, up to so many bytes and one more file.
    /// Gives those that are not what was stored, or cannot be read, with the reason.
    struct Bad {
        Job* job = nullptr;
        std::string why;
    };
    Result<std::vector<Bad>> check(std::vector<Job*> jobs, std::uint64_t bytes_most,
                                   const std::function<Result<Done>()>& meanwhile);

private:
    Result<Done> copy_one(Job& job, NodeCheckpoint::Link& link, ByteProgress& progress);

    Store& store_;
    Session& session_;
    const std::vector<NodeCheckpoint>& checkpoints_;
    std::size_t lanes_;
};

}  // namespace ashlar::cli::backup
