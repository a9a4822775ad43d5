// The ready file tells the program that started a node at which addresses the node serves. It exists only while the
// node serves.
//
// The node holds a lock on the file, which distinguishes it from one that a killed node left behind. Use the class on
// the main thread.
#pragma once

#include <string>

#include "ashlar/result.h"
#include "host/files/descriptor.h"

namespace ashlar::server {

class ReadyFile {
public:
    /// Removes any stale file that an earlier process left at `path`. An empty path disables the ready file.
    explicit ReadyFile(std::string path);
    ~ReadyFile() { remove(); }
    ReadyFile(const ReadyFile&) = delete;
    ReadyFile& operator=(const ReadyFile&) = delete;

    /// Writes the file atomically, by a rename. Fails with io or no_space.
    Result<void> write(const std::string& line);
    void remove();

private:
    std::string path_;
    host::FileDescriptor file_;  ///< Open and locked once the file has been written.
};

}  // namespace ashlar::server
