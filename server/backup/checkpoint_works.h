// The blocking steps of checkpoints for backups, as Work for the storage threads.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"
#include "port/checkpoint.h"

namespace ashlar::backup {

/// Names of the directories of checkpoints begin with it.
inline constexpr std::string_view directory_prefix = "backup-";
/// An empty file among the engine's, whose name ends with the time of the last backup.
inline constexpr std::string_view last_backup_prefix = "last-backup-";

/// Writes the entries of a snapshot, for an engine without files of its own.
std::unique_ptr<Work> write_entries(Disk& disk, const std::string& directory, std::shared_ptr<const Snapshot> snapshot,
                                    std::shared_ptr<const std::atomic<bool>> cancelled);

using FileList = std::vector<port::CheckpointFile>;
/// Lists the files with their marks, sorted by name. `whole`: a mark covers all bytes, not only both ends.
std::unique_ptr<Work> list_files(Disk& disk, const std::string& directory, bool whole, std::shared_ptr<FileList> out,
                                 std::shared_ptr<const std::atomic<bool>> cancelled);

/// A count of the entries in a snapshot, which is made in slices so that reads of clients can run in between.
struct Counting {
    std::shared_ptr<const Snapshot> snapshot;
    ScanRange rest;  ///< what has not been counted yet
    port::CheckpointCount count;
};
/// Counts the next slice, and sets `count.done` after the last one. Unreadable blocks are recorded and skipped.
std::unique_ptr<Work> count_slice(std::shared_ptr<Counting> counting);

std::unique_ptr<Work> read_piece(Disk& disk, const std::string& path, std::uint64_t offset, std::size_t bytes,
                                 std::shared_ptr<Bytes> out);

/// Keeps when the last backup was made in the name of an empty file, which is there or not.
std::unique_ptr<Work> note_last_backup(Disk& disk, WallTime when);
/// 0: never.
std::unique_ptr<Work> find_last_backup(Disk& disk, std::shared_ptr<WallTime> out);

/// Removes a checkpoint, or all that there are if `directory` is empty.
std::unique_ptr<Work> remove_checkpoints(Disk& disk, const std::string& directory);

}  // namespace ashlar::backup
