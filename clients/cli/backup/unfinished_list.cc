#include "backup/unfinished_list.h"

#include "backup/catalogue.h"
#include "backup/transfer.h"
#include "import/batch.h"

namespace ashlar::cli::backup {
namespace {

/// How often newly copied files are recorded in the manifest, so that the next run can reuse them after a crash.
constexpr std::chrono::seconds write_every{5};
/// How often the manifest is rewritten in any case. After an hour without a write, the backup counts as abandoned.
constexpr std::chrono::seconds manifest_refresh_every{600};

}  // namespace

std::string UnfinishedList::name() const {
    return manifest_.id + std::string(unfinished_end);
}

Result<Done> UnfinishedList::begin() {
    if (auto done = choose_id(); !done) return done;
    return write();
}

Result<Done> UnfinishedList::choose_id() {
    const auto there = contents_of(store_);
    if (!there) return there.failure();
    // If a backup already has this second in its ID, use the next free second, so that IDs sort chronologically.
    const auto is_taken = [&there](const std::string& time) {
        const auto next = there->names.lower_bound(time);
        return next != there->names.end() && next->first.starts_with(time);
    };
    std::int64_t time_us = manifest_.began_us;
    while (is_taken(backup_id(time_us))) time_us += 1'000'000;
    manifest_.id = backup_id(time_us) + "-" + random_name_part();
    has_name_ = true;
    return Done{};
}

Result<Done> UnfinishedList::add(std::size_t node, const BackupFile& file) {
    const std::scoped_lock lock(mutex_);
    manifest_.nodes[node].files.push_back(file);
    return write_unless_done(write_every);
}

Result<Done> UnfinishedList::refresh_if_due() {
    const std::scoped_lock lock(mutex_);
    return write_unless_done(manifest_refresh_every);
}

Result<Done> UnfinishedList::write_unless_done(std::chrono::seconds since) {
    return std::chrono::steady_clock::now() - written_at_ < since ? Result<Done>(Done{}) : write();
}

Result<Done> UnfinishedList::write() {
    written_at_ = std::chrono::steady_clock::now();
    manifest_.ended_us = import::now_us();
    return store_text(store_, name(), manifest_text(manifest_));
}

void UnfinishedList::pause() {
    if (has_name_) static_cast<void>(write());
}

void UnfinishedList::give_up() {
    if (!has_name_) return;
    manifest_.given_up = true;
    if (write() || !store_.can_remove()) return;
    // A full disk may have room for the new manifest once the previous one is removed.
    if (store_.remove(name()) && !write()) static_cast<void>(store_.remove(name()));
}

}  // namespace ashlar::cli::backup
