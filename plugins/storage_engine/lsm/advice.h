// What an operator can do about a file that is damaged or missing: the end of every such message.
#pragma once

#include "ashlar/disk.h"
#include "ashlar/types.h"
#include "kit/text.h"

namespace ashlar::lsm {

/// An older copy will not do: the node would give out numbers of writes a second time.
inline constexpr View damage_advice =
    ". Nothing was changed. Restore a copy of the whole data directory that was taken after this node last ran, or "
    "start with an empty directory as a new node without data";

/// Adds advice to an I/O error that prevents a start.
inline Error with_read_advice(const Error& error) {
    if (error.code != Code::io) return error;
    return fail(error.code, kit::text(error.detail,
                                      ". Check the disk and `dmesg`, and start the node again. If the "
                                      "error persists, replace the node"));
}

/// Opens a file that the manifest lists.
inline Result<std::unique_ptr<ReadFile>> open_listed(Disk& disk, const std::string& name) {
    auto file = disk.open(name);
    if (file || file.error().code != Code::not_found) return file;
    return fail(Code::corrupt, kit::text(name, " is missing although the manifest refers to it", damage_advice));
}

}  // namespace ashlar::lsm
