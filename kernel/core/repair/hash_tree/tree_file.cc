#include "repair/hash_tree/tree_file.h"

#include "base/whole_file.h"
#include "base/work_of.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

const std::string file_name = "trees";
const std::string aside_name = "trees.new";

/// A missing file counts as removed.
Result<void> remove(Disk& disk, const std::string& name) {
    auto removed = disk.remove(name);
    if (!removed && removed.error().code == Code::not_found) return {};
    return removed;
}

Result<Bytes> read(Disk& disk) {
    auto bytes = base::read_whole_file(disk, file_name, TreeRecording::bytes_max);
    if (!bytes && bytes.error().code == Code::not_found) return fail(Code::not_found, "none were saved");
    return bytes;
}

}  // namespace

/// Shared by the pieces of one record. Its methods run on the ledger's work queue.
struct TreeFile::Writing {
    /// The first piece creates the file.
    Result<void> append(View piece) {
        if (file == nullptr) {
            if (auto cleared = remove(disk, aside_name); !cleared) return cleared;
            auto created = disk.create(aside_name);
            if (!created) return created.error();
            file = std::move(*created);
        }
        if (auto done = file->append(piece); !done) return done;
        return file->sync();
    }
    /// Gives the complete file its name.
    Result<void> name() {
        file.reset();
        if (auto done = disk.rename(aside_name, file_name); !done) return done;
        return disk.sync_directory("");
    }
    /// Removes the file after a failure.
    Result<void> clear() {
        file.reset();
        auto aside = remove(disk, aside_name);
        auto named = remove(disk, file_name);
        auto synced = disk.sync_directory("");
        return !aside ? aside : !named ? named : synced;
    }

    Disk& disk;
    port::Works& works;
    TreeRecording recording;
    Instant until;
    Then then;
    std::unique_ptr<AppendFile> file{};
    std::uint64_t bytes = 0;
};

Result<void> TreeFile::take(const ledger::State& last, bool kept) {
    if (!last.clean)
        taken_ = fail(Code::conflict, "the last shutdown was not clean");
    else if (!kept)
        taken_ = fail(Code::conflict, "the storage engine does not keep data across restarts");
    else
        taken_ = read(disk_);
    for (const std::string& name : {file_name, aside_name}) {
        auto removed = remove(disk_, name);
        if (!removed) return fail(removed.error().code, kit::text(name, ": ", removed.error().detail));
    }
    return disk_.sync_directory("");
}

Result<Bytes> TreeFile::taken() {
    return std::exchange(taken_, fail(Code::not_found, "the saved file has already been read"));
}

void TreeFile::write(const port::Turn& turn, port::Works& works, const HashTrees& forest, const ValidityStamp& bond,
                     Then then) {
    go_on(turn, std::make_shared<Writing>(
                    Writing{disk_, works, TreeRecording(forest, bond), turn.now.steady + patience, std::move(then)}));
}

void TreeFile::go_on(const port::Turn& turn, const std::shared_ptr<Writing>& writing) {
    auto start = [&](auto step, Then then) {
        writing->works.start(turn, port::WorkQueue::ledger, base::work_of(std::move(step)), std::move(then));
    };
    auto give_up = [writing](const port::Turn& later, const Error& why) {
        writing->works.start(later, port::WorkQueue::ledger, base::work_of([writing] { return writing->clear(); }),
                             [writing, why](const port::Turn& last, const Result<void>&) { writing->then(last, why); });
    };
    if (writing->until < turn.now.steady) return give_up(turn, fail(Code::timed_out, "the disk is too slow"));
    Bytes piece = writing->recording.next();
    if (piece.empty()) {
        const auto name = [writing] { return writing->name(); };
        return start(name, [writing, give_up](const port::Turn& later, const Result<void>& outcome) {
            outcome ? writing->then(later, {}) : give_up(later, outcome.error());
        });
    }
    writing->bytes += piece.size();
    if (writing->bytes > TreeRecording::bytes_max)
        return give_up(turn, fail(Code::unsupported, "the trees are too large"));
    start([writing, piece = std::move(piece)] { return writing->append(piece); },
          [this, writing, give_up](const port::Turn& later, const Result<void>& outcome) {
              if (!outcome) return give_up(later, outcome.error());
              go_on(later, writing);
          });
}

}  // namespace ashlar::repair
