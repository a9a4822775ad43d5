// A node's data directory, locked by this process. It holds the file `lock`, the node metadata (`ledger`), and the
// storage engine's directory `engine/`.
//
// Open it on the main thread at startup. Only the last component of the path is created if it is missing, and both the
// directory and `engine/` may be symbolic links. Opening syncs the entries of these two directories in their parents,
// so that a power cut cannot lose them together with acknowledged data. An error gives the system's message, or names
// the process that is already using the directory.
#pragma once

#include <memory>
#include <string>

#include "host/files/directory_lock.h"
#include "host/files/posix_disk.h"

namespace ashlar::host {

struct DataDirectory {
    DirectoryLock lock;
    DirectoryLock engine_lock;
    std::unique_ptr<PosixDisk> own;
    std::unique_ptr<PosixDisk> engine;

    /// Opens and locks the directory. At most `open_files` of the engine's files are kept open for reading. With
    /// `checks_fstab`, it fails with `unavailable` if a volume is missing (volumes.h).
    static Result<DataDirectory> open(const std::string& path, std::size_t open_files, bool checks_fstab = false);
};

}  // namespace ashlar::host
