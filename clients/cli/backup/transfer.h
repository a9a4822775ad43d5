// Copies checkpoint files to a store in parallel, and verifies stored files.
//
// Each attempt writes under a new name, so the remains of a failed copy never affect a backup. Writes to external
// storage are retried, because networks fail now and then.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "backup/manifest.h"
#include "backup/node_checkpoint.h"
#include "backup/store.h"
#include "output/progress.h"

namespace ashlar::cli::backup {

/// One file of a checkpoint, and its entry in the manifest.
struct Job {
    std::size_t node = 0;  ///< The index of the checkpoint.
    thrift::CheckpointFile from;
    BackupFile file;
    bool copied = false;  ///< This run copied the file instead of reusing it.
};

/// Stores a manifest, with the same retries as a data file.
Result<Done> store_text(Store& store, const std::string& name, const std::string& text);

class Transfer {
public:
    Transfer(Store& store, Session& session, const std::vector<NodeCheckpoint>& checkpoints, std::size_t lanes)
        : store_(store), session_(session), checkpoints_(checkpoints), lanes_(lanes) {}

    /// Copies the files and calls `copied` after each, one call at a time. `meanwhile` is called regularly on the
    /// caller's thread.
    Result<Done> copy(std::vector<Job*>& jobs, ByteProgress& progress, const std::function<Result<Done>(Job&)>& copied,
                      const std::function<Result<Done>()>& meanwhile);
    /// A stored file that check() has found damaged or unreadable. check() reads back the least recently checked files
    /// first, and stops once it has read `bytes_most` bytes.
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
