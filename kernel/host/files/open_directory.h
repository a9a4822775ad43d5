// An open directory, together with the path by which it was opened.
//
// Writes may still succeed after the directory was moved, replaced or unmounted, but the next start would not find the
// files. still_there() detects this. It may block, and any thread may call it.
#pragma once

#include <sys/types.h>

#include <string>

#include "ashlar/result.h"
#include "host/files/descriptor.h"

namespace ashlar::host {

struct OpenDirectory {
    OpenDirectory(FileDescriptor opened, std::string at);

    FileDescriptor directory;
    std::string path;
    dev_t device = 0;
    ino_t inode = 0;  ///< 0 if the inode is not known.

    /// Fails with unavailable for as long as the path does not lead to this directory.
    Result<void> still_there() const;
};

}  // namespace ashlar::host
