// Makes the files of a backup available on this machine for random access. A backup in a local directory is used in
// place. Files in external storage are copied to a directory that only this user can read.
//
// The copies survive an interruption, so that the next run can reuse them. Call remove() when a run has finished.
#pragma once

#include <map>
#include <string>

#include "backup/file_check.h"
#include "backup/manifest.h"
#include "backup/store.h"
#include "connection/session.h"

namespace ashlar::cli::backup {

class LocalFiles {
public:
    /// Copies the files to `work_directory`, or to a directory under TMPDIR if that is empty. Verifies each copy,
    /// including those that an earlier run left.
    static Result<LocalFiles> of(Store& from, const Manifest& manifest, const std::string& work_directory,
                                 Session& session);

    const std::string& directory() const { return directory_; }
    bool copied() const { return copied_; }
    /// The files that could not be copied because they are missing or damaged in the store, by object name.
    const std::map<std::string, FileState>& bad() const { return bad_; }
    void remove(const Manifest& manifest);

private:
    std::string directory_;
    bool copied_ = false;
    std::map<std::string, FileState> bad_;
};

}  // namespace ashlar::cli::backup
