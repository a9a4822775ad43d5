// Backups in a place that the operator's commands reach.
//
// Each command is run by sh for one file, whose name is in ASHLAR_BACKUP_FILE; the bytes go to its standard input or
// come from its standard output.
#pragma once

#include "backup/store.h"

namespace ashlar::cli::backup {

/// A line of a list: "NAME", "BYTES NAME" or "BYTES;NAME", with anything before it, and directories before the name.
StoredName listed(std::string_view line);

class CommandStore final : public Store {
public:
    explicit CommandStore(BackupPlace place) : place_(std::move(place)) {}

    Result<std::optional<std::vector<StoredName>>> names() override;
    Result<std::unique_ptr<StoredFile>> write(const std::string& name) override;
    Result<Done> read(const std::string& name, const Take& take) override;
    bool can_read() const override { return !place_.read.empty(); }
    bool can_remove() const override { return !place_.remove.empty(); }
    Result<Done> remove(const std::string& name) override;
    std::string text() const override { return "the external storage"; }

private:
    BackupPlace place_;
};

}  // namespace ashlar::cli::backup
