// An output file that is written atomically wherever the file system allows that.
//
// A regular file is written under a temporary name, given the permissions of the file that it replaces, synced and
// renamed. If renaming is impossible, the file is written in place and truncated after a failure. Devices and pipes are
// written directly, and symbolic links are followed. Without finish() the temporary file is removed. So that Ctrl-C
// cannot prevent this, open() calls watch_interrupts(), and the caller must check interrupted().
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "common/result.h"

namespace ashlar::cli {

class OutputFile {
public:
    static Result<std::unique_ptr<OutputFile>> open(const std::string& path);
    ~OutputFile();
    OutputFile(const OutputFile&) = delete;
    OutputFile& operator=(const OutputFile&) = delete;

    Result<Done> write(std::string_view bytes);
    /// Writes everything to disk and ends the writing, but does not replace the old file yet. Calling this is optional.
    Result<Done> sync();
    Result<Done> finish();

private:
    explicit OutputFile(std::string path) : path_(std::move(path)) {}
    Result<Done> open_in_place(int more_flags);
    Result<Done> open_beside();
    Result<Done> open_over();
    Result<Done> flush();
    Result<Done> copy_over();
    Result<Done> reserve_space(int from) const;
    Failure trouble() const;

    std::string path_;    ///< The path as the user gave it.
    std::string target_;  ///< The path with symbolic links resolved.
    std::string beside_;  ///< The temporary file. Empty if the file is written in place.
    std::string buffer_;
    int descriptor_ = -1;
    bool over_ = false;  ///< descriptor_ refers to an existing file that has been truncated.
};

enum class Durability { cached, synced };

/// Replaces a small file that a command rewrites as it runs. Unlike OutputFile, this never writes in place and leaves
/// signals alone. It writes `bytes` to `descriptor`, which is open on the file `temporary`, closes it, and renames that
/// file to `path`. On failure it removes the temporary file and sets errno. It also fails if `descriptor` is -1.
bool replace_file(int descriptor, const std::string& temporary, const std::string& path, std::string_view bytes,
                  Durability durability);

/// Syncs the directory that contains a file, without which a rename may not survive a crash. Sets errno on failure.
bool sync_directory_of(const std::string& path);

}  // namespace ashlar::cli
