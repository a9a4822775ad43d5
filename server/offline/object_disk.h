// Presents one node's files in a backup as a read-only disk for its storage engine. Each file name maps to an object in
// the backup's directory, and no other file can be opened.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/disk.h"
#include "kit/text.h"

namespace ashlar::server {

class ObjectDisk final : public Disk {
public:
    /// `objects` maps file names to object names. `disk` is the backup's directory, and must outlive this object.
    ObjectDisk(Disk& disk, std::map<std::string, std::string> objects) : disk_(disk), objects_(std::move(objects)) {}

    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override {
        auto found = objects_.find(path);
        if (found == objects_.end()) return fail(Code::not_found, path + " is not in the backup");
        was_read_ = true;
        return disk_.open(found->second);
    }
    /// Whether the engine opened any of the node's files. If it did not, they were written by a different engine.
    bool was_read() const { return was_read_; }
    Result<std::vector<std::string>> list(const std::string&) noexcept override {
        std::vector<std::string> out;
        for (const auto& [name, object] : objects_) out.push_back(name);
        return out;
    }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

    Result<std::unique_ptr<AppendFile>> create(const std::string&) noexcept override { return refused(); }
    Result<void> make_directory(const std::string&) noexcept override { return refused(); }
    Result<void> remove(const std::string&) noexcept override { return refused(); }
    Result<void> rename(const std::string&, const std::string&) noexcept override { return refused(); }
    Result<void> link(const std::string&, const std::string&) noexcept override { return refused(); }
    Result<void> sync_directory(const std::string&) noexcept override { return refused(); }

private:
    static Error refused() { return fail(Code::unsupported, "a backup is read-only"); }

    Disk& disk_;
    std::map<std::string, std::string> objects_;
    bool was_read_ = false;
};

}  // namespace ashlar::server
