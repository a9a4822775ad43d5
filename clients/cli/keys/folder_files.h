// Reads and writes the files of the CA directory. Private files are readable only by their owner, where the file system
// supports permissions.
#pragma once

#include <string>
#include <vector>

#include <sys/stat.h>

#include "common/result.h"

namespace ashlar::cli::keys {

/// The validity of a CA.
inline constexpr int authority_days = 3650;

/// While this object exists, new files are accessible only to this user.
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
    bool is_public = false;  ///< Certificates contain no secrets, so everybody may read them.
};

/// Writes files that belong together, replacing existing ones. All files are on disk before the first is
/// replaced, so a full disk leaves the old ones unchanged. A crash between the renames can still replace only some.
Result<Done> write_all(const std::string& directory, const std::vector<NewFile>& all);
Result<std::string> text_of(const std::string& path);

}  // namespace ashlar::cli::keys
