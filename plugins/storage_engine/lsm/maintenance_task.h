// The parts of Maintenance that go to a lane. Included by its own sources only.
#pragma once

#include "maintenance.h"
#include "missing.h"
#include "read_retries.h"

namespace ashlar::lsm {

/// A flush or compaction in progress.
struct Maintenance::Task {
    MemtablePtr flushed;                   ///< of a flush
    std::optional<Compaction> compaction;  ///< of a compaction
    std::unique_ptr<Rewrite> rewrite;      ///< none if files only move or leave
    VersionPtr sampled;                    ///< the version in which a file is sampled
    bool precedes_flush = false;           ///< It frees space on a disk that is too full for a flush.
};

class Maintenance::Slice final : public Work {
public:
    Slice(Maintenance& maintenance, Task* task, ObsoleteFiles obsolete, std::uint64_t budget_bytes)
        : maintenance_(maintenance), task_(task), obsolete_(std::move(obsolete)), budget_bytes_(budget_bytes) {}
    ~Slice() override;

    void run() noexcept override;
    Result<void> finish() noexcept override;

private:
    friend class Maintenance;
    Result<bool> advance();
    void change_levels();

    Maintenance& maintenance_;
    Task* task_;  ///< nullptr: only obsolete files
    ObsoleteFiles obsolete_;
    std::uint64_t budget_bytes_;
    ExpectedFiles expected_;  ///< to be looked for; none: not this time
    std::vector<BadBlock> missing_;
    VersionPtr to_retry_;  ///< If it is set, the reads that have failed in this version are repeated.
    RetriedReads retried_;
    Edit edit_;                  ///< but for what the lane adds
    LevelArray levels_;          ///< Those of the version, which run() changes if it completes the task.
    bool new_manifest_ = false;  ///< the one in force is bad on the disk
    std::uint64_t sampled_gain_ = 0;
    bool ran_ = false;
    bool complete_ = false;  ///< the task is done and its edit durable
    bool final_ = false;     ///< a sync failed, or the edit did and may be durable all the same
    std::optional<Error> error_;
    std::optional<Result<std::uint64_t>> free_bytes_;
};

}  // namespace ashlar::lsm
