// Files of the folder with the keys: readable by their owner alone, also on shares and USB disks that know no rights.
#pragma once

#include <string>
#include <vector>

#include <sys/stat.h>

#include "common/result.h"

namespace ashlar::cli::keys {

/// For how long an authority holds.
inline constexpr int authority_days = 3650;

/// What is made meanwhile is for this user alone.
class OwnFilesOnly {
public:
    OwnFilesOnly() : before_(::umask(077)) {}
    ~OwnFilesOnly() { ::umask(before_); }
    OwnFilesOnly(const OwnFilesOnly&) = delete;
    OwnFilesOnly& operator=(const OwnFilesOnly&) = delete;

private:
    mode_t before_;
};

struct NewFile {
    std::string name;
    std::string text;
    bool is_public = false;  ///< a certificate says nothing that its holder does not tell everybody
};

/// All of them, or none if there is no room: they go together. Over those that are there.
Result<Done> write_all(const std::string& directory, const std::vector<NewFile>& all);
Result<std::string> text_of(const std::string& path);

}  // namespace ashlar::cli::keys
