#include "seals.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "kit/text.h"
#include "manifest_check.h"

namespace ashlar::rocks {
namespace {

constexpr View seal_marker = ".seal-";

}  // namespace

std::optional<Seal> Seal::parse(const std::string& name) {
    const std::size_t marker = name.find(seal_marker);
    if (marker == std::string::npos) return std::nullopt;
    Seal out{name.substr(0, marker)};
    const char* end = name.data() + name.size();
    std::from_chars(name.data() + marker + seal_marker.size(), end, out.bytes);
    std::from_chars(name.data() + name.rfind('-') + 1, end, out.hash);
    return out.name() == name ? std::optional(out) : std::nullopt;
}

std::string Seal::name() const {
    return kit::text(file, seal_marker, bytes, "-", hash);
}

Result<void> Seal::verify(Disk& disk) const {
    const Error damaged =
        fail(Code::corrupt, kit::text(file, " no longer contains the ", bytes, " bytes that were synced to it"));
    const auto input = disk.open(file);
    if (!input) return input.error().code == Code::not_found ? damaged : input.error();
    if ((*input)->size() < bytes) return damaged;
    Bytes piece;
    if (is_manifest(file)) {
        if (auto read = (*input)->read(0, bytes, piece); !read) return read;
        return are_records_intact(piece) ? Result<void>() : damaged;
    }
    kit::Hasher hasher;
    for (std::uint64_t at = 0; at < bytes; at += piece.size()) {
        if (auto read = (*input)->read(at, std::min<std::uint64_t>(bytes - at, 1 << 20), piece); !read) return read;
        if (piece.empty()) return damaged;
        hasher.add(piece);
    }
    return hasher.value() == hash ? Result<void>() : damaged;
}

Result<std::vector<Seal>> list_seals(Disk& disk, const std::string& file) {
    const auto names = disk.list("");
    if (!names) return names.error();
    std::vector<Seal> out;
    for (const std::string& name : *names)
        if (auto seal = Seal::parse(name); seal && (file.empty() || seal->file == file))
            out.push_back(std::move(*seal));
    return out;
}

Result<void> remove_sealed_file(Disk& disk, const std::string& file) {
    const auto seals = list_seals(disk, file);
    if (!seals) return seals.error();
    if (!seals->empty()) {
        // Sync the directory first, so that a crash cannot undo a rename and bring back an earlier seal.
        if (auto synced = disk.sync_directory(""); !synced) return synced;
        for (const Seal& seal : *seals)
            if (auto removed = disk.remove(seal.name()); !removed) return removed;
        if (auto synced = disk.sync_directory(""); !synced) return synced;
    }
    return disk.remove(file);
}

Result<void> SealedFile::append(View bytes) {
    const std::uint64_t before = size();
    const Result<void> appended = file_->append(bytes);
    hasher_.add(bytes.substr(0, size() - before));
    return appended;
}

Result<void> SealedFile::sync() {
    if (auto synced = file_->sync(); !synced) return synced;
    return std::exchange(is_name_synced_, true) ? Result<void>() : disk_.sync_directory("");
}

Result<void> SealedFile::seal() {
    const std::string name = Seal{name_, size(), is_manifest(name_) ? 0 : hasher_.value()}.name();
    if (name == seal_name_) return {};
    if (seal_name_.empty()) {
        if (auto created = disk_.create(name); !created) return created.error();
    } else if (auto renamed = disk_.rename(seal_name_, name); !renamed) {
        return renamed;
    }
    seal_name_ = name;
    return {};
}

}  // namespace ashlar::rocks
