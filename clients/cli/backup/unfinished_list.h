// The manifest of a running backup. It protects the backup's files from `backup prune`, and lets a later run reuse them
// after an interruption.
#pragma once

#include <chrono>
#include <mutex>

#include "backup/manifest.h"
#include "backup/store.h"

namespace ashlar::cli::backup {

class UnfinishedList {
public:
    /// The store and the manifest must outlive this object.
    UnfinishedList(Store& store, Manifest& manifest) : store_(store), manifest_(manifest) {}

    /// Chooses a unique backup ID and writes the manifest. Two clusters may be backed up in the same second.
    Result<Done> begin();
    /// Records that a file of the given node has been stored.
    Result<Done> add(std::size_t node, const BackupFile& file);
    /// Rewrites the manifest if that is due, to show that the backup is still running. Call this regularly during long
    /// copies.
    Result<Done> refresh_if_due();
    /// Saves the manifest after an interruption. `backup prune` then keeps the backup for an hour, so that it can be
    /// resumed.
    void pause();
    /// Marks the backup as abandoned, so that `backup prune` may delete it at once.
    void give_up();

private:
    Result<Done> choose_id();
    std::string name() const;
    Result<Done> write();
    Result<Done> write_unless_done(std::chrono::seconds since);

    Store& store_;
    std::mutex mutex_;  ///< Guards the file lists of manifest_ during parallel copies.
    Manifest& manifest_;
    bool has_name_ = false;
    std::chrono::steady_clock::time_point written_at_;
};

}  // namespace ashlar::cli::backup
