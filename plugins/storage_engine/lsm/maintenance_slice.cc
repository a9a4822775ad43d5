#include "gain_sample.h"
#include "kit/invariant.h"
#include "maintenance_task.h"
#include "transient_error.h"

namespace ashlar::lsm {

Maintenance::Slice::~Slice() {
    if (ran_) return;
    maintenance_.graveyard_.give_back(std::move(obsolete_));
    maintenance_.busy_ = false;
}

void Maintenance::Slice::run() noexcept {
    ran_ = true;
    Disk& disk = maintenance_.state_.context.disk;
    obsolete_.carry_out(disk);
    missing_ = missing_files(disk, expected_);
    if (to_retry_ != nullptr) retried_ = retry_reads(maintenance_.state_.context, *to_retry_);
    if (task_ != nullptr) {
        auto done = advance();
        if (done)
            complete_ = *done;
        else
            error_ = done.error();
    }
    free_bytes_ = disk.free_bytes();
}

Result<bool> Maintenance::Slice::advance() {
    if (task_->sampled != nullptr) {
        const Compaction& sample = *task_->compaction;
        sampled_gain_ =
            sample_gain(*task_->sampled, sample.level, *sample.upper.front(), maintenance_.state_.context.cache);
        return true;
    }
    if (Rewrite* rewrite = task_->rewrite.get()) {
        auto done = rewrite->step(budget_bytes_);
        if (!done || !*done) {
            if (!done) {
                final_ = rewrite->sync_failed();
                rewrite->abandon();
            }
            return done;
        }
        std::uint32_t level = rewrite->plan().output_level;
        for (const TablePtr& table : rewrite->outputs()) edit_.added.emplace_back(level, table->facts());
    }
    if (new_manifest_) maintenance_.manifest_->leave_file();
    auto committed = maintenance_.manifest_->commit(edit_);
    if (committed) {
        change_levels();
        return true;
    }
    final_ = !is_transient(committed.error());
    // If the edit may have reached the disk, the files it names must stay.
    if (!final_ && task_->rewrite != nullptr) task_->rewrite->abandon();
    return committed.error();
}

void Maintenance::Slice::change_levels() {
    const auto outputs = task_->rewrite ? std::span(task_->rewrite->outputs()) : std::span<const TablePtr>();
    if (!task_->compaction) return insert_files(levels_, 0, outputs);
    const Compaction& compaction = *task_->compaction;
    const std::vector<TablePtr> gone = compaction.replaced();
    const std::size_t removed = remove_files(levels_, gone);
    kit::invariant(removed == gone.size(), "each input of a compaction is a live SSTable until it ends");
    const std::uint32_t level = compaction.output_level;
    insert_files(levels_, level, compaction.kind == Compaction::Kind::move ? gone : outputs);
    kit::invariant(level == 0 || levels_[level].is_disjoint(), "the SSTables of a sorted level do not overlap");
}

Result<void> Maintenance::Slice::finish() noexcept {
    maintenance_.finished(*this);
    // What passes is this engine's to wait for.
    if (error_ && !is_transient(*error_)) return *error_;
    return {};
}

}  // namespace ashlar::lsm
