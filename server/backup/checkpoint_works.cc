#include "server/backup/checkpoint_works.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "kit/hash.h"
#include "kit/text.h"
#include "server/backup/entry_file.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t end_bytes = 64 * 1024;
constexpr std::uint64_t step_bytes = 1024 * 1024;
constexpr std::uint64_t count_slice_entries = 4096;
/// The count gives up after this many read errors in one slice, because the engine seems unable to skip the damage.
constexpr std::uint64_t count_slice_errors = 100'000;

class Step final : public Work {
public:
    explicit Step(std::function<Result<void>()> act) : act_(std::move(act)) {}
    void run() noexcept override { result_ = act_(); }
    Result<void> finish() noexcept override { return result_; }

private:
    std::function<Result<void>()> act_;
    Result<void> result_;
};

/// A backup reads the files without the engine, which learns of a bad sector only by reading it itself.
Result<void> read_for_backup(const ReadFile& file, std::uint64_t offset, std::size_t length, Bytes& out) {
    const Result<void> read = file.read(offset, length, out);
    if (read || read.error().code != Code::io) return read;
    return fail(Code::io, read.error().detail + ". Run `ashlar scrub` on that node, so that it repairs the file");
}

Result<std::uint64_t> mark_of(const ReadFile& file, bool whole, const std::atomic<bool>& cancelled) {
    kit::Hasher hash(file.size());
    Bytes bytes;
    auto add = [&](std::uint64_t offset, std::uint64_t length) -> Result<void> {
        if (auto read = read_for_backup(file, offset, static_cast<std::size_t>(length), bytes); !read) return read;
        hash.add(bytes);
        return {};
    };
    if (!whole && file.size() > 2 * end_bytes) {
        if (auto added = add(0, end_bytes); !added) return added.error();
        if (auto added = add(file.size() - end_bytes, end_bytes); !added) return added.error();
        return hash.value();
    }
    for (std::uint64_t at = 0; at < file.size(); at += step_bytes) {
        if (cancelled) return fail(Code::closed, "the node is stopping");
        if (auto added = add(at, std::min(step_bytes, file.size() - at)); !added) return added.error();
    }
    return hash.value();
}

/// Counts a slice of the table in `counting.rest`, and returns whether more of that table is left.
bool count_some(Counting& counting) {
    CheckpointCount& count = counting.count;
    const auto note = [&count](const Error& error) {
        if (count.damaged_blocks++ == 0) count.damage = error.detail;
    };
    auto cursor = counting.snapshot->scan(counting.rest);
    if (!cursor) {
        note(cursor.error());
        return false;
    }
    for (std::uint64_t entries = 0, bytes = 0, errors = 0; errors < count_slice_errors;) {
        const auto more = (*cursor)->next();
        if (!more) {
            note(more.error());
            ++errors;
            continue;
        }
        if (!*more) return false;
        const EntryKey key = (*cursor)->key();
        ++count.entries[key.table];
        bytes += (*cursor)->entry().size();
        if (++entries < count_slice_entries && bytes < step_bytes) continue;
        counting.rest.resume = true;
        counting.rest.after_token = key.token;
        counting.rest.after_table = key.table;
        counting.rest.after_key = key.key;
        return true;
    }
    return false;
}

Result<void> remove_one(Disk& disk, const std::string& directory) {
    auto names = disk.list(directory);
    if (!names) return names.error().code == Code::not_found ? Result<void>{} : Result<void>(names.error());
    for (const std::string& name : *names)
        if (auto done = disk.remove(directory + "/" + name); !done && done.error().code != Code::not_found) return done;
    return disk.remove(directory);
}

}  // namespace

std::unique_ptr<Work> write_entries(Disk& disk, const std::string& directory, std::shared_ptr<const Snapshot> snapshot,
                                    std::shared_ptr<const std::atomic<bool>> cancelled) {
    return std::make_unique<Step>([&disk, directory, snapshot = std::move(snapshot), cancelled = std::move(cancelled)] {
        return write_entry_files(disk, directory, *snapshot, *cancelled);
    });
}

std::unique_ptr<Work> list_files(Disk& disk, const std::string& directory, bool whole, std::shared_ptr<FileList> out,
                                 std::shared_ptr<const std::atomic<bool>> cancelled) {
    return std::make_unique<Step>(
        [&disk, directory, whole, out = std::move(out), cancelled = std::move(cancelled)]() -> Result<void> {
            auto names = disk.list(directory);
            if (!names) return names.error();
            for (const std::string& name : *names) {
                auto file = disk.open(directory + "/" + name);
                if (!file) return file.error();
                auto mark = mark_of(**file, whole, *cancelled);
                if (!mark) return mark.error();
                out->push_back({name, (*file)->size(), *mark});
            }
            return {};
        });
}

std::unique_ptr<Work> count_slice(std::shared_ptr<Counting> counting) {
    return std::make_unique<Step>([counting = std::move(counting)]() -> Result<void> {
        counting->rest.table = counting->tables.back();
        if (count_some(*counting)) return {};
        counting->rest = {};
        counting->tables.pop_back();
        counting->count.done = counting->tables.empty();
        return {};
    });
}

std::unique_ptr<Work> read_piece(Disk& disk, const std::string& path, std::uint64_t offset, std::size_t bytes,
                                 std::shared_ptr<Bytes> out) {
    return std::make_unique<Step>([&disk, path, offset, bytes, out = std::move(out)]() -> Result<void> {
        auto file = disk.open(path);
        if (!file) return file.error();
        return read_for_backup(**file, offset, bytes, *out);
    });
}

std::unique_ptr<Work> note_last_backup(Disk& disk, WallTime when) {
    return std::make_unique<Step>([&disk, when]() -> Result<void> {
        const std::string name = kit::text(last_backup_prefix, when.us);
        auto made = disk.create(name);
        if (!made) return made.error();
        if (auto synced = disk.sync_directory(""); !synced) return synced;
        auto names = disk.list("");
        if (!names) return names.error();
        for (const std::string& old : *names)
            if (old.starts_with(last_backup_prefix) && old != name)
                if (auto removed = disk.remove(old); !removed) return removed;
        return {};
    });
}

std::unique_ptr<Work> find_last_backup(Disk& disk, std::shared_ptr<WallTime> out) {
    return std::make_unique<Step>([&disk, out = std::move(out)]() -> Result<void> {
        auto names = disk.list("");
        if (!names) return names.error();
        for (const std::string& name : *names) {
            std::int64_t us = 0;
            if (!name.starts_with(last_backup_prefix)) continue;
            std::from_chars(name.data() + last_backup_prefix.size(), name.data() + name.size(), us);
            out->us = std::max(out->us, us);
        }
        return {};
    });
}

std::unique_ptr<Work> remove_checkpoints(Disk& disk, const std::string& directory) {
    return std::make_unique<Step>([&disk, directory]() -> Result<void> {
        if (!directory.empty()) return remove_one(disk, directory);
        auto names = disk.list("");
        if (!names) return names.error();
        for (const std::string& name : *names)
            if (name.starts_with(directory_prefix))
                if (auto done = remove_one(disk, name); !done) return done;
        return {};
    });
}

}  // namespace ashlar::server
