// Checks the files of a backup against their recorded sizes and checksums.
#pragma once

#include <functional>
#include <string>

#include "backup/manifest.h"
#include "backup/store.h"

namespace ashlar::cli::backup {

struct FileState {
    /// `unreadable` means that the transfer failed, so the file's state is unknown and a retry may succeed.
    enum class Found { whole, missing, damaged, unreadable };
    Found found = Found::whole;
    std::string why;

    bool whole() const { return found == Found::whole; }
};

/// Reads and checks the whole file in a single attempt, and passes each chunk to `on_chunk`.
FileState read_file(Store& store, const BackupFile& file, const ChunkHandler& on_chunk);

/// Retries `act` with growing pauses, because a transfer may have failed or been cut short. A store in a local
/// directory gets no retries.
FileState repeated(const Store& store, const std::function<FileState()>& act);

}  // namespace ashlar::cli::backup
