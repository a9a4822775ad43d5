// The description of a checkpoint that a backup reads. Its views are valid only during the call that passes it.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "ashlar/types.h"

namespace ashlar::port {

/// Files with the same name, size and mark have the same contents, even in different checkpoints of one node.
struct CheckpointFile {
    std::string name;
    std::uint64_t bytes = 0;
    std::uint64_t mark = 0;
};

/// How many entries, including tombstones, the node had when the checkpoint was made.
struct CheckpointCount {
    bool done = false;  ///< The other fields are valid only when this is set.
    std::map<TableId, std::uint64_t> entries;
    std::uint64_t damaged_blocks = 0;  ///< The number of unreadable blocks, whose entries are not counted.
    std::string damage;                ///< The error of the first unreadable block.
};

struct Checkpoint {
    std::uint64_t number = 0;
    bool ready = false;  ///< All files of the checkpoint have been written.
    View form;           ///< The format of the files: "engine" or "entries" (docs/internals/disk.md, Backups).
    std::span<const CheckpointFile> files;
    bool more = false;  ///< More files follow those in `files`.
    View engine = {};
    const CheckpointCount* count = nullptr;  ///< Set only if a count was requested.
};

}  // namespace ashlar::port
