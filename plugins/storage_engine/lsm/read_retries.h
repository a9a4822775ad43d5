// Tells a bad sector from an I/O error that passes, by repeating the reads that have failed.
//
// A block is lost, like one with a wrong checksum, if it keeps failing while the disk serves other reads. While the
// whole disk fails, no block is lost. See docs/internals/decisions/168-a-read-error-may-pass.md.
#pragma once

#include "engine_context.h"
#include "version.h"

namespace ashlar::lsm {

/// Whether the disk fails to read even `current`. That file is so small that the host reads it from the device, and not
/// from the page cache (ashlar/disk.h). This blocks.
bool fails_every_read(Disk& disk);

struct RetriedReads {
    bool is_disk_failing = false;  ///< See fails_every_read().
    bool has_changed = false;      ///< A block was lost, is no longer lost, or can be read again.
};

/// Repeats some of the reads that have failed, and counts the result in their ReadError. Call it once a second. This
/// blocks.
RetriedReads retry_reads(EngineContext& context, const Version& version);

}  // namespace ashlar::lsm
