// Machine: what befalls its disk for good.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/whole_file.h"
#include "idle_weeks.h"
#include "machine.h"

namespace ashlar::sim {

void Machine::wipe() {
    bool was_up = up();
    if (was_up) keep_id();
    if (was_up) go_down(Loss::everything);
    replace_disk();
    if (was_up) reports_.crashed(Loss::everything);
}

/// The next life knows nothing of the earlier ones, nor of who founded the cluster: its name is all that is the same.
void Machine::replace_disk() {
    trace_.note(agenda_.now(), seat_.name, " gets an empty disk");
    disk_ = std::make_shared<FaultyDisk>();
    if (!disk_->make_directory("node") || !disk_->make_directory("engine") || !disk_->sync_directory("")) std::abort();
    full_ = rotten_ = has_bad_sector_ = false;
    image_.reset();
    unsynced_trees_.clear();
    is_set_back_ = has_old_folder_ = false;
    seat_.founders.clear();
    seat_.node = {};
    epoch_ = {};
    reports_.wiped();
}

void Machine::keep_image() {
    trace_.note(agenda_.now(), seat_.name, " has an image of its disk made");
    image_ = std::shared_ptr<FaultyDisk>(disk_->crash(random_.next(), Loss::everything));
    image_begun_ = begun_;
}

void Machine::roll_back() {
    trace_.note(agenda_.now(), seat_.name, " is set back to the image of its disk");
    if (up()) go_down(Loss::everything);
    disk_ = std::exchange(image_, nullptr);
    is_set_back_ = true;
    reports_.crashed(Loss::everything);
}

void Machine::roll_back_folder(const std::string& folder) {
    trace_.note(agenda_.now(), seat_.name, " has its folder ", folder, " set back to the image of its disk");
    const auto is_inside = [&](const std::string& path) { return path.starts_with(folder + "/"); };
    for (const std::string& path : disk_->files())
        if (is_inside(path) && !disk_->remove(path)) std::abort();
    for (const std::string& path : image_->files())
        if (is_inside(path) && !base::write_whole_file(*disk_, path, image_->contents(path))) std::abort();
    if (!disk_->sync_directory(folder)) std::abort();
    has_old_folder_ = true;
}

std::vector<BadBlock> Machine::bad_blocks() {
    if (auto scrub = engine_->scrub()) {
        scrub->run();
        (void)scrub->finish();
    }
    std::vector<BadBlock> out = engine_->bad_blocks();
    for (const BadBlock& retried : engine_->rewriting())
        if (!retried.at_hand) out.push_back(retried);
    return out;
}

void Machine::check_idle_weeks(std::uint64_t seed) {
    const bool is_lsm = recipe_.engine == "lsm" && !is_outside(PluginKind::storage_engine, recipe_.engine);
    if (!is_lsm || recipe_.sabotage != Sabotage::none || joiner_ == nullptr) return;
    IdlePlan plan{*find_plugin(PluginKind::storage_engine, recipe_.engine), swarm_.engine_settings, *joiner_, *disk_,
                  wall(), swarm_.limits.tombstone_grace, rotten_, seed, committed_loads_};
    if ((capabilities_of(PluginKind::conflict_resolver, recipe_.resolver) & per_key_counters) != 0)
        plan.tombstone_grace.reset();
    if (const auto complaint = idle_for_weeks(plan)) reports_.complain(*complaint);
}

bool Machine::is_scrub_clean() {
    const auto scrub = engine_->scrub();
    if (scrub == nullptr) return true;
    scrub->run();
    return scrub->finish() && scrub->bad.empty();
}

bool Machine::can_scan() const {
    const auto snapshot = engine_->snapshot();
    const auto cursor = snapshot->scan({});
    Result<bool> more = cursor ? Result<bool>(true) : cursor.error();
    while (more && *more) more = (*cursor)->next();
    return more.has_value();
}

bool Machine::discards_blocks() {
    const Result<void> done = engine_->give_up(BadBlock{"no such file", 0, TokenRange{}, ""});
    return done || done.error().code != Code::unsupported;
}

/// Returns the path of a random SSTable and an offset in it.
std::optional<std::pair<std::string, std::uint64_t>> Machine::any_sstable_byte() {
    std::vector<std::string> tables = disk_->files();
    std::erase_if(tables, [](const std::string& path) { return !path.starts_with("engine/table-"); });
    if (tables.empty()) return std::nullopt;
    const std::string& path = tables[random_.below(tables.size())];
    std::uint64_t size = disk_->contents(path).size();
    if (size == 0) return std::nullopt;
    return std::pair(path, random_.below(size));
}

bool Machine::fail_sector(bool is_lasting) {
    constexpr std::uint64_t sector_bytes = 512;
    const auto byte = any_sstable_byte();
    if (!byte) return false;
    const std::uint64_t from = byte->second / sector_bytes * sector_bytes;
    has_bad_sector_ = harmed_ = true;
    rotten_ = rotten_ || is_lasting;
    trace_.note(agenda_.now(), seat_.name, is_lasting ? " sector stays bad: " : " sector fails: ", byte->first, " at ",
                from);
    disk_->fail_sectors(byte->first, from, sector_bytes);
    return true;
}

void Machine::mend_sectors() {
    trace_.note(agenda_.now(), seat_.name, " can read all its sectors again");
    has_bad_sector_ = false;
    disk_->mend_sectors();
}

void Machine::fail_all_reads(bool fails) {
    if (std::exchange(fails_all_reads_, fails) == fails) return;
    trace_.note(agenda_.now(), seat_.name, fails ? " has a disk that fails every read" : " can read its disk again");
    harmed_ = true;
    disk_->fail_all_reads(fails);
}

bool Machine::rot() {
    const auto byte = any_sstable_byte();
    if (!byte) return false;
    const auto& [path, at] = *byte;
    const std::uint64_t size = disk_->contents(path).size();
    constexpr std::uint64_t block = 512;  // as the swarm's block_bytes
    bool whole = random_.one_in(2);
    std::uint64_t from = whole ? at / block * block : at;
    rotten_ = harmed_ = true;
    trace_.note(agenda_.now(), seat_.name, whole ? " block goes bad: " : " byte goes bad: ", path, " at ", from);
    return disk_->spoil(path, from, whole ? std::min(block, size - from) : 1);
}

}  // namespace ashlar::sim
