// The ready file tells the program that started a node where the node serves. It exists only while the node serves.
//
// The node holds a lock on it, which tells its file from one that a killed node left behind. Main thread.
#pragma once

#include <string>

#include "ashlar/result.h"
#include "host/files/descriptor.h"

namespace ashlar::host {

class ReadyFile {
public:
    /// Removes the file that an earlier process left at `path`. Empty path: no ready file.
    explicit ReadyFile(std::string path);
    ~ReadyFile() { remove(); }
    ReadyFile(const ReadyFile&) = delete;
    ReadyFile& operator=(const ReadyFile&) = delete;

    /// The file appears complete, by a rename. Fails with io or no_space.
    Result<void> write(const std::string& line);
    void remove();

private:
    std::string path_;
    FileDescriptor file_;  ///< open and locked once it is written
};

}  // namespace ashlar::host
