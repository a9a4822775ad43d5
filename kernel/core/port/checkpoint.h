// What a node tells of a checkpoint that a backup reads. Plain values; views are valid during the call only.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "ashlar/types.h"

namespace ashlar::port {

/// Equal name, size and mark: the same content, also in another checkpoint of this node.
struct CheckpointFile {
    std::string name;
    std::uint64_t bytes = 0;
    std::uint64_t mark = 0;
};

/// How many entries, including tombstones, the node had when the checkpoint was made.
struct CheckpointCount {
    bool done = false;  ///< the other members are valid only when this is set
    std::map<TableId, std::uint64_t> entries;
    std::uint64_t damaged_blocks = 0;  ///< could not be read, so their entries are not counted
    std::string damage;                ///< the error of the first one
};

struct Checkpoint {
    std::uint64_t number = 0;
    bool ready = false;  ///< all its files are there
    View form;           ///< who can read the files: "engine", or "entries" (docs/internals/disk.md, Backups)
    std::span<const CheckpointFile> files;
    bool more = false;  ///< there are files after these
    View engine = {};
    const CheckpointCount* count = nullptr;  ///< nullptr: no count was asked for
};

}  // namespace ashlar::port
