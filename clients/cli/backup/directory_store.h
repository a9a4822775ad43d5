// A backup store in a directory of this machine.
#pragma once

#include "backup/store.h"

namespace ashlar::cli::backup {

class DirectoryStore final : public Store {
public:
    static Result<std::unique_ptr<Store>> open(const std::string& path, bool writes);

    Result<std::optional<std::vector<StoredName>>> names() override;
    Result<std::unique_ptr<StoredFile>> write(const std::string& name) override;
    Result<Done> read(const std::string& name, const ChunkHandler& on_chunk) override;
    Result<Done> remove(const std::string& name) override;
    Result<Done> remove_data(const std::string& name) override;
    Result<Done> free_space() override;
    Result<Done> check_room(std::uint64_t bytes) override;
    std::string directory() const override { return path_; }
    std::string text() const override { return path_; }

private:
    DirectoryStore(std::string path, bool discards) : path_(std::move(path)), discards_(discards) {}
    std::string path_;
    bool discards_;  ///< The file system is mounted with `discard`.
};

}  // namespace ashlar::cli::backup
