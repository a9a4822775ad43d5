// A Disk wrapper that discards all writes and reports success, so that --check-config can run the code of a real start.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "ashlar/disk.h"

namespace ashlar::host {

class ReadOnlyDisk final : public Disk {
public:
    /// `disk` must outlive this object.
    explicit ReadOnlyDisk(Disk& disk) : disk_(disk) {}

    Result<std::unique_ptr<AppendFile>> create(const std::string&) noexcept override {
        return std::unique_ptr<AppendFile>(std::make_unique<Nowhere>());
    }
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override { return disk_.open(path); }
    Result<std::vector<std::string>> list(const std::string& directory) noexcept override {
        return disk_.list(directory);
    }
    Result<void> make_directory(const std::string&) noexcept override { return {}; }
    Result<void> remove(const std::string&) noexcept override { return {}; }
    Result<void> rename(const std::string&, const std::string&) noexcept override { return {}; }
    Result<void> link(const std::string&, const std::string&) noexcept override { return {}; }
    Result<void> sync_directory(const std::string&) noexcept override { return {}; }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

private:
    class Nowhere final : public AppendFile {
    public:
        Result<void> append(View bytes) noexcept override {
            size_ += bytes.size();
            return {};
        }
        Result<void> reserve(std::uint64_t) noexcept override { return {}; }
        Result<void> sync() noexcept override { return {}; }
        std::uint64_t size() const noexcept override { return size_; }

    private:
        std::uint64_t size_ = 0;
    };

    Disk& disk_;
};

}  // namespace ashlar::host
