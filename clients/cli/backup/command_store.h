// A backup store that is accessed through shell commands which the operator supplies.
//
// Each command handles one file, whose name is in ASHLAR_BACKUP_FILE. The file's content goes to the command's standard
// input or comes from its standard output.
#pragma once

#include "backup/store.h"

namespace ashlar::cli::backup {

/// Parses a line that --list-command printed: "NAME", "BYTES NAME" or "BYTES;NAME". Earlier columns and the directory
/// part of the name are ignored.
StoredName listed(std::string_view line);

class CommandStore final : public Store {
public:
    explicit CommandStore(BackupPlace place) : place_(std::move(place)) {}

    Result<std::optional<std::vector<StoredName>>> names() override;
    Result<std::unique_ptr<StoredFile>> write(const std::string& name) override;
    Result<Done> read(const std::string& name, const ChunkHandler& on_chunk) override;
    bool can_read() const override { return !place_.read.empty(); }
    bool can_remove() const override { return !place_.remove.empty(); }
    Result<Done> remove(const std::string& name) override;
    std::string text() const override { return "the external storage"; }

private:
    BackupPlace place_;
};

}  // namespace ashlar::cli::backup
