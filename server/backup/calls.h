// The admin calls through which a backup reads checkpoints, and their answers. The View members of an answer are valid
// only until the callback that receives the answer returns.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "ashlar/types.h"
#include "port/user.h"

namespace ashlar::server {

/// Creates a checkpoint, describes an existing one, or removes it.
struct AskCheckpoint {
    std::uint64_t number = 0;  ///< If 0, a new checkpoint is created.
    std::string files_after{};
    bool remove = false;
    bool complete = false;  ///< With `remove`, reports that a backup has copied the whole checkpoint.
    bool count = false;     ///< Counts the entries of a new checkpoint.
    port::Need need() const { return {kit::right::backup, "create a backup"}; }
};
struct ReadCheckpoint {
    std::uint64_t number = 0;
    std::string file;
    std::uint64_t offset = 0;
    std::uint32_t bytes = 0;
    port::Need need() const { return {kit::right::backup, "create a backup"}; }
};

/// Files with the same name, size and fingerprint (`mark`) are identical, even in different checkpoints of a node.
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

/// Part of a checkpoint's file. It is shorter than requested only at the end of the file.
struct CheckpointPiece {
    View bytes;
};

}  // namespace ashlar::server
