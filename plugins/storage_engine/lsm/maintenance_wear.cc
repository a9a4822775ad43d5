// What a scrub, or a look at the names, found bad on the disk although nothing of it is lost: the log, which is in the
// memtables still; the manifest and `current`; table files that are open. It is written anew by the flushes,
// compactions and edits there are, before a start needs it.
#include <algorithm>
#include <utility>

#include "damage.h"
#include "kit/text.h"
#include "maintenance_task.h"
#include "names.h"

namespace ashlar::lsm {

/// Whether a start would need the file as it was found. `manifest`: the one in force then.
bool Maintenance::counts(const BadBlock& worn, std::uint64_t manifest) const {
    if (auto segment = number_in(worn.file, log_prefix)) return *segment >= log_floor();
    if (number_in(worn.file, table_prefix)) return file_of(*state_.version, worn).has_value();
    return manifest == manifest_number_;  // `current` is replaced with it
}

void Maintenance::mend(std::vector<BadBlock>& found, std::uint64_t manifest) {
    std::erase_if(found, [&](const BadBlock& bad) { return bad.at_hand && !counts(bad, manifest); });
    std::erase_if(worn_, [&](const BadBlock& worn) { return !counts(worn, worn_manifest_); });
    for (const BadBlock& bad : found) {
        auto same = [&](const BadBlock& worn) { return worn.file == bad.file; };
        if (bad.at_hand && std::ranges::none_of(worn_, same)) worn_.push_back(bad);
    }
    worn_manifest_ = manifest_number_;
    // A block that was given up is met again until its file is written anew, and must not stand in the way of that.
    forgive_deleted(*state_.version);
    look_ = true;
}

std::vector<BadBlock> Maintenance::rewriting() const {
    std::vector<BadBlock> out;
    for (const BadBlock& worn : worn_) {
        if (!counts(worn, worn_manifest_)) continue;
        out.push_back(worn);
        out.back().detail = in_the_way_of(worn);
    }
    for (BadBlock& block : undecided_blocks_of(*state_.version)) {
        block.detail = state_.closed ? state_.closed->detail : is_disk_failing_ ? "the disk fails every read" : "";
        out.push_back(std::move(block));
    }
    return out;
}

/// Returns whether any SSTable has read errors, and logs the first.
bool Maintenance::look_for_read_errors() {
    const Version& version = *state_.version;
    for (const auto& level : version.troubled_levels())
        for (const TablePtr& table : level) {
            if (!has_read_errors(version, *table)) continue;
            if (std::exchange(had_read_errors_, true)) return true;
            if (const std::vector<Fault> faults = read_errors_of(version, *table); !faults.empty())
                state_.context.log.write(LogLevel::warn,
                                         kit::text("the read at offset ", faults[0].offset, " of ", table->name(),
                                                   " failed and will be retried: ", faults[0].cause));
            return true;
        }
    had_read_errors_ = is_disk_failing_ = false;
    return false;
}

std::string Maintenance::in_the_way_of(const BadBlock& worn) const {
    if (state_.closed) return state_.closed->detail;
    if (state_.gone) return state_.gone->detail;
    auto table = file_of(*state_.version, worn);
    if (table && (*table)->damaged()) return "some of its blocks cannot be read";
    return last_failure_;
}

/// All that a bad segment holds is flushed, and what comes goes to the next one: then nobody needs it.
void Maintenance::leave_worn_log() {
    std::uint64_t highest = 0;
    for (const BadBlock& worn : worn_) highest = std::max(highest, number_in(worn.file, log_prefix).value_or(0));
    if (highest < state_.active->first_segment()) return;
    state_.buffer.leave(highest);
    state_.freeze();
}

/// Whoever removes all of the directory is not to find new files in it: so they have to be missing twice.
void Maintenance::miss(Slice& slice) {
    const bool was_missing_some = std::exchange(is_missing_some_, !slice.missing_.empty());
    if (slice.missing_.empty() || !was_missing_some) return;
    const std::size_t known = worn_.size();
    mend(slice.missing_, slice.expected_.manifest);
    if (worn_.size() > known)
        state_.context.log.write(
            LogLevel::error,
            kit::text("files were removed from the data directory while the node was running, including ",
                      worn_.back().file, ": rewriting them"));
}

ExpectedFiles Maintenance::expected_files() const {
    ExpectedFiles out;
    out.version = state_.version;
    out.manifest = manifest_number_;
    for (const auto& [number, bytes] : state_.log->segments()) out.names.push_back(log_name(number));
    // On a full disk a start goes on with the manifest it found.
    if (manifest_number_ == 0) return out;
    out.names.push_back(manifest_name(manifest_number_));
    out.names.emplace_back(current_name);
    return out;
}

bool Maintenance::manifest_is_worn() const {
    return std::ranges::any_of(worn_, [&](const BadBlock& worn) {
        return !worn.file.starts_with(log_prefix) && !worn.file.starts_with(table_prefix) &&
               counts(worn, worn_manifest_);
    });
}

}  // namespace ashlar::lsm
