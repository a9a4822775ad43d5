// Makes keys of a mirror's target equal to their state at the source.
//
// Each round reads the target, skips the keys that are equal, and writes the others with the context of that read. A
// key is read again unless one acknowledged write has settled it, so applying the same changes twice is harmless.
#pragma once

#include "follow/mirror_lock.h"
#include "import/restore.h"

namespace ashlar::cli::follow {

class MirrorWriter {
public:
    MirrorWriter(MirrorTable& target, MirrorLock& lock, MirrorReport& report);

    /// The keys must be distinct. An entry without values is removed.
    Result<Done> apply(std::vector<thrift::ScanEntry> changes);

private:
    struct Task {
        thrift::ScanEntry* wanted = nullptr;
        thrift::ScanEntry found = {};
        bool is_done = false, was_different = false;
    };
    using Tasks = std::vector<Task*>;
    using Outcomes = std::vector<Result<Done>>;

    Result<Done> apply_batch(std::span<thrift::ScanEntry> changes);
    Result<Done> run_round(const Tasks& open);
    Result<Done> compare(const Tasks& tasks);
    /// Drops the values that the target cannot hold.
    void fit_to_target(std::vector<thrift::VersionValue>& values);
    Result<Done> put_plain(Tasks tasks);
    Result<Done> remove(Tasks all);
    /// Writes siblings and CRDTs, which can take several requests for each key.
    Result<Done> restore(Tasks tasks);
    /// Leaves in `tasks` those whose write should be sent again, and fails if there are any.
    Result<Done> take_outcomes(const Outcomes& outcomes, Tasks& tasks);
    bool notes_expiry(const std::string& refusal);

    MirrorTable& target_;
    MirrorLock& lock_;
    MirrorReport& report_;
    import::Habits habits_;
    import::Restorer restorer_;
    std::int64_t expired_until_us_ = 0;  ///< the target's clock, if it has rejected an expiry time in this batch
    bool has_dropped_siblings_ = false;
};

}  // namespace ashlar::cli::follow
