// Ensures that only one process uses a data directory.
//
// The class holds an flock on the file `lock` in the directory, which the system releases even after a crash. Take the
// lock on the main thread at startup. If the directory is in use, the call fails with Code::closed and names the other
// process. The engine's directory is locked separately, because someone may have deleted the lock file, and because two
// data directories may link to the same engine directory.
#pragma once

#include <string>

#include "ashlar/result.h"
#include "host/files/descriptor.h"

namespace ashlar::host {

class DirectoryLock {
public:
    static Result<DirectoryLock> take(const std::string& directory);
    /// Locks the directory's own inode instead of a lock file. If the file system cannot lock directories, the call
    /// succeeds without taking a lock.
    static Result<DirectoryLock> take_itself(const std::string& directory);

private:
    explicit DirectoryLock(FileDescriptor file) : file_(std::move(file)) {}
    FileDescriptor file_;
};

}  // namespace ashlar::host
