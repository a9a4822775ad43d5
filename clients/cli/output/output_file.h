// A file that appears whole or not at all.
//
// A regular file is written beside its place, synced, given the rights of the one it replaces, and renamed over it;
// until then the older one stays as it was. Where the place allows no rename, the file is written into, and emptied
// after a failure. A device or a pipe is written into, too; a link stands for the file it leads to. Without finish()
// nothing is left behind: Ctrl-C becomes something to look at (common/signals.h).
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
    Result<Done> finish();

private:
    explicit OutputFile(std::string path) : path_(std::move(path)) {}
    Result<Done> open_in_place(int more_flags);
    Result<Done> open_beside();
    Result<Done> open_over();
    Result<Done> flush();
    Result<Done> close_synced();
    Result<Done> copy_over();
    Result<Done> take_room(int from) const;
    Failure trouble() const;

    std::string path_;    ///< as given
    std::string target_;  ///< links followed
    std::string beside_;  ///< the name until it is whole; empty: written in place
    std::string buffer_;
    int descriptor_ = -1;
    bool over_ = false;  ///< descriptor_ is an older file, which was emptied
};

}  // namespace ashlar::cli
