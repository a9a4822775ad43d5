#include "server/offline/engine_conversion.h"

#include <algorithm>

#include "host/files/remove_tree.h"
#include "host/startup/data_check.h"
#include "kit/text.h"
#include "ledger/stored_engine.h"
#include "node/watermark.h"
#include "repair/hash_tree/tree_file.h"
#include "server/backup/checkpoint_works.h"

namespace ashlar::server {
namespace {

using host::remove_tree;
using ledger::StoredEngine;

/// Whether a name in engine/ is kept when the old engine's files are deleted. Backup checkpoints are not kept.
bool outlives_engine(const std::string& name) {
    return name == conversion_directory || name == "lost+found" || name.starts_with(last_backup_prefix);
}

std::uint64_t whole_mebibytes(std::uint64_t bytes) {
    return (bytes + (1 << 20) - 1) >> 20;
}

class Converter {
public:
    Converter(ledger::Ledger& ledger, Disk& data, Disk& files, const std::string& target, ConversionHost& host)
        : ledger_(ledger), data_(data), files_(files), target_(target), host_(host) {}

    Result<Conversion> run();

private:
    Result<void> make_copy(Conversion& conversion);
    Result<void> check_space(const StorageEngine& source, std::uint64_t reserve_bytes);
    Result<void> commit();
    Result<void> replace_files();
    Result<void> store(StoredEngine::Step step, ledger::State state);

    ledger::Ledger& ledger_;
    Disk& data_;
    Disk& files_;
    const std::string& target_;
    ConversionHost& host_;
    bool has_lost_data_ = true;
};

Result<Conversion> Converter::run() {
    const StoredEngine stored = StoredEngine::parse(ledger_.state().engine);
    if (stored.is_converting() && stored.name != target_)
        return fail(Code::conflict,
                    kit::text("a conversion to ", stored.name,
                              " was interrupted: first finish it with `ashlard --convert-engine ", stored.name, "`"));
    const auto unfinished = [this](const Error& error) {
        return fail(
            error.code,
            kit::text(error.detail, ". The conversion is unfinished: fix the cause, and run `ashlard --convert-engine ",
                      target_, "` again"));
    };
    // Store the node metadata again, because an interrupted run may have left an update that is not yet durable.
    if (auto durable = ledger_.store_now(ledger_.state()); !durable) return durable.error();
    if (auto discarded = discard_unfinished_copy(ledger_, files_); !discarded) return discarded.error();

    Conversion conversion{Conversion::Outcome::converted, stored.name};
    if (stored.is_converting()) {
        conversion.outcome = Conversion::Outcome::resumed;
    } else if (stored.name == target_) {
        return Conversion{Conversion::Outcome::unnecessary, stored.name};
    } else {
        if (auto made = make_copy(conversion); !made) {
            (void)discard_unfinished_copy(ledger_, files_);  // If this fails, the next start does it.
            return fail(made.error().code, kit::text(made.error().detail, ". The node still uses ", stored.name));
        }
        // Keep the copy even if the commit fails, because the metadata update may still have reached the disk.
        if (auto committed = commit(); !committed) return unfinished(committed.error());
    }
    if (auto replaced = replace_files(); !replaced) return unfinished(replaced.error());
    return conversion;
}

Result<void> Converter::make_copy(Conversion& conversion) {
    const auto source_traits = host_.traits(conversion.source);
    if (!source_traits) return source_traits.error();
    const auto target_traits = host_.traits(target_);
    if (!target_traits) return target_traits.error();
    if (!target_traits->is_persistent)
        return fail(Code::unsupported, kit::text("the storage engine ", target_,
                                                 " keeps nothing on disk, so a conversion would lose the data. To use "
                                                 "it, start the node with an empty data directory"));
    if (!source_traits->is_persistent) conversion.outcome = Conversion::Outcome::nothing_stored;
    const auto keeps = source_traits->is_persistent ? node::EngineKeeps::all : node::EngineKeeps::nothing;
    if (auto present = host::check_engine(ledger_, keeps, files_); !present) return present;

    {
        const auto source = host_.open(conversion.source, "");
        if (!source) return source.error();
        if (keeps == node::EngineKeeps::all) {
            const auto current = node::WatermarkFiles(data_, files_).check(ledger_.state(), **source);
            if (!current) return current.error();
            has_lost_data_ = *current == node::EngineKeeps::nothing;
        }
        if (auto fits = check_space(**source, target_traits->disk_reserve_bytes); !fits) return fits;
        if (auto made = files_.make_directory(conversion_directory); !made) return made;
        const auto target = host_.open(target_, conversion_directory);
        if (!target) return target.error();
        const EntryProgress progress = [this, total = (*source)->stats().entries_estimate](std::uint64_t entries) {
            host_.report(ConversionHost::Stage::copying, entries, total);
        };
        progress(0);
        const auto copied = copy_entries(**source, **target, node::DroppedTables::of(ledger_.state().agreed), progress);
        if (!copied) return copied.error();
        conversion.copied = *copied;
    }
    // Open the new engine afresh, so that the verification reads the copy from its files, as the node will.
    const auto target = host_.open(target_, conversion_directory);
    if (!target) return target.error();
    const EntryProgress progress = [this, total = conversion.copied.entries](std::uint64_t entries) {
        host_.report(ConversionHost::Stage::verifying, entries, total);
    };
    progress(0);
    return verify_entries(**target, conversion.copied, progress);
}

/// Fails unless the copy is likely to fit on the disk. A quarter is added for the commit log and for compaction.
Result<void> Converter::check_space(const StorageEngine& source, std::uint64_t reserve_bytes) {
    const EngineStats stats = source.stats();
    const std::uint64_t size = stats.disk_bytes + stats.log_bytes;
    const std::uint64_t copy = size + size / 4;
    const auto free = files_.free_bytes();
    if (!free) return free.error();
    if (*free >= copy + reserve_bytes) return {};
    return fail(Code::no_space,
                kit::text("the conversion needs ", whole_mebibytes(copy + reserve_bytes), " MiB of free disk space (",
                          whole_mebibytes(copy), " MiB for the copy, and the disk reserve of ", target_, "), but only ",
                          *free >> 20, " MiB are free: free or add disk space first"));
}

Result<void> Converter::commit() {
    for (const char* directory : {conversion_directory, ""})
        if (auto synced = files_.sync_directory(directory); !synced) return synced;
    ledger::State state = ledger_.state();
    // The saved Merkle trees are tied to the sequence numbers of the old engine.
    if (auto removed = repair::TreeFile(data_).remove(); !removed) return removed;
    // The watermarks, which record how far the engine had synced, also refer to the old engine's sequence numbers.
    if (auto detached = node::WatermarkFiles(data_, files_).detach_engine(); !detached) return detached;
    // If the old engine kept its data only in memory, that data is gone. Record the loss in the node metadata now,
    // because at the next start the node would trust the new engine's empty files.
    if (has_lost_data_ && state.agreed.members().size() > 1)
        if (auto forgotten = ledger::forget_held(state, {ledger::Gap{{}, {TokenRange{}}}}); !forgotten)
            return forgotten;
    return store(StoredEngine::Step::removing, std::move(state));
}

/// Two engines may use the same file names, so the old files must be durably gone before the first new one is moved.
Result<void> Converter::replace_files() {
    host_.report(ConversionHost::Stage::replacing, 0, 0);
    const auto copy = files_.list(conversion_directory);
    if (!copy && copy.error().code == Code::not_found)
        return fail(Code::not_found, kit::text("the copy in engine/", conversion_directory,
                                               " is missing, perhaps because its disk is not mounted"));
    if (!copy) return copy.error();
    if (StoredEngine::parse(ledger_.state().engine).step == StoredEngine::Step::removing) {
        const auto names = files_.list("");
        if (!names) return names.error();
        for (const std::string& name : *names)
            if (auto removed = outlives_engine(name) ? Result<void>() : remove_tree(files_, name); !removed)
                return removed;
        if (auto synced = files_.sync_directory(""); !synced) return synced;
        if (auto stored = store(StoredEngine::Step::moving, ledger_.state()); !stored) return stored;
    }
    for (const std::string& name : *copy)
        if (auto moved = files_.rename(kit::text(conversion_directory, "/", name), name); !moved) return moved;
    for (const char* directory : {"", conversion_directory})
        if (auto synced = files_.sync_directory(directory); !synced) return synced;
    if (auto stored = store(StoredEngine::Step::none, ledger_.state()); !stored) return stored;
    (void)discard_unfinished_copy(ledger_, files_);  // Only an empty directory is left, so a failure is harmless.
    return {};
}

Result<void> Converter::store(StoredEngine::Step step, ledger::State state) {
    state.engine = StoredEngine{target_, step}.text();
    return ledger_.store_now(state);
}

}  // namespace

Result<Conversion> convert_engine(ledger::Ledger& ledger, Disk& data, Disk& files, const std::string& target,
                                  ConversionHost& host) {
    return Converter(ledger, data, files, target, host).run();
}

Result<bool> discard_unfinished_copy(const ledger::Ledger& ledger, Disk& files) {
    if (!ledger.has_state() || StoredEngine::parse(ledger.state().engine).is_converting()) return false;
    const auto names = files.list("");
    if (!names) return names.error();
    if (std::ranges::count(*names, conversion_directory) == 0) return false;
    if (auto removed = remove_tree(files, conversion_directory); !removed) return removed.error();
    return true;
}

}  // namespace ashlar::server
