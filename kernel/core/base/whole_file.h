// Reads and writes small files in one piece. These functions block.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/disk.h"

namespace ashlar::base {

/// Fails with not_found if there is no such file, and with corrupt if it is larger than `bytes_max`.
inline Result<Bytes> read_whole_file(Disk& disk, const std::string& name, std::uint64_t bytes_max) {
    const auto file = disk.open(name);
    if (!file) return file.error();
    if ((*file)->size() > bytes_max) return fail(Code::corrupt, "the file is too large");
    Bytes bytes;
    if (auto read = (*file)->read(0, static_cast<std::size_t>((*file)->size()), bytes); !read) return read.error();
    return bytes;
}

/// Writes and syncs a new file, replacing any leftover of an interrupted write. Use it for temporary files.
inline Result<void> write_whole_file(Disk& disk, const std::string& name, View bytes) {
    if (auto cleared = disk.remove(name); !cleared && cleared.error().code != Code::not_found) return cleared;
    auto file = disk.create(name);
    if (!file) return file.error();
    if (auto done = (*file)->append(bytes); !done) return done;
    return (*file)->sync();
}

/// Replaces a file durably through the temporary file `name`.new, so that a crash leaves the old or the new content.
inline Result<void> replace_whole_file(Disk& disk, const std::string& name, View bytes) {
    const std::string temporary = name + ".new";
    if (auto written = write_whole_file(disk, temporary, bytes); !written) return written;
    if (auto renamed = disk.rename(temporary, name); !renamed) return renamed;
    return disk.sync_directory("");
}

}  // namespace ashlar::base
