// A seal records how many bytes of a log or manifest have been synced, and their hash, in the name of an empty file.
//
// A power failure can leave the unsynced end of a file incomplete, which is harmless. Synced bytes can also be damaged
// or truncated later, which loses data. RocksDB cannot tell these cases apart, so without seals it would either refuse
// to start after a power failure, or silently serve older data after damage.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/disk.h"
#include "kit/hash.h"

namespace ashlar::rocks {

struct Seal {
    std::string file;
    std::uint64_t bytes = 0;
    /// The hash is 0 for a manifest, whose records are verified instead. A manifest contains random IDs, and the
    /// simulator needs file names that are the same in every run.
    std::uint64_t hash = 0;

    /// Returns nothing if the name is not that of a seal.
    static std::optional<Seal> parse(const std::string& name);
    std::string name() const;
    /// Fails with corrupt if the file does not begin with the sealed bytes.
    Result<void> verify(Disk& disk) const;
};

/// Lists the seals of one file, or of all files if `file` is empty. A crash can leave a file with several seals, all
/// valid.
Result<std::vector<Seal>> list_seals(Disk& disk, const std::string& file = {});

/// Removes a file and its seals in such an order that a crash cannot leave a seal without its file.
Result<void> remove_sealed_file(Disk& disk, const std::string& file);

class SealedFile {
public:
    SealedFile(Disk& disk, std::string name, std::unique_ptr<AppendFile> file)
        : disk_(disk), name_(std::move(name)), file_(std::move(file)) {}

    Result<void> append(View bytes);
    std::uint64_t size() const { return file_->size(); }
    /// Makes the bytes and the name of the file durable.
    Result<void> sync();
    /// Records the synced size and hash. Call it after sync(). It is durable only once the directory is synced.
    Result<void> seal();

private:
    Disk& disk_;
    std::string name_, seal_name_;
    std::unique_ptr<AppendFile> file_;
    kit::Hasher hasher_;
    bool is_name_synced_ = false;
};

}  // namespace ashlar::rocks
