// Operators' repair jobs: the partitions that each still has to compare, and the results so far.
//
// Only a limited number of jobs can be open. Each runs one comparison (round) at a time, which covers one partition or,
// in a large job, several with the same table and replicas. Event loop only.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "ashlar/result.h"
#include "port/turn.h"
#include "repair/repair_request.h"
#include "repair/scheduler/partition_schedule.h"

namespace ashlar::repair {

using JobDone = std::function<void(const port::Turn&, const Result<RepairReport>&)>;

/// One step of a repair job: the comparison of a partition, a part of it, or several partitions.
struct Job {
    std::uint64_t request = 0;
    PartitionSchedule::Place place;
    /// The requested part of one partition, or several whole partitions of which the first is `place`.
    std::vector<TokenRange> tokens;
    std::string datacentre;  ///< A copy of RepairRequest::datacentre.
    bool dry_run = false;
    unsigned tries = 0;
    Instant not_before{0};
};

class RepairJobs {
public:
    static constexpr std::size_t open_most = 16;

    /// Opens a repair job with these steps, and returns its ID. If there are none, `then` is called at once.
    Result<std::uint64_t> open(const port::Turn& turn, std::vector<Job> jobs, JobDone then);
    /// Returns the next step to run, or nothing if every job is running a step or waiting for a retry.
    std::optional<Job> next(Instant now);
    /// Adds the result of a step that next() returned. `equal` is the number of partitions without differences, and
    /// `tally` has the counts and any error. This may end the job and call its callback.
    void done(const port::Turn& turn, const Job& job, bool answered, std::size_t equal, const RepairReport& tally);
    /// Replaces a step that covers several partitions with one step for each.
    void split(const Job& job);
    /// Schedules a retry after a transient failure, such as a peer with another epoch or purge cutoff. Returns false if
    /// the step has been tried too often or the job has ended.
    bool again(Job job, Instant now);
    std::optional<RepairReport> progress(std::uint64_t request) const;
    /// Drops the job's remaining partitions. This may end the job and call its callback.
    void cancel(const port::Turn& turn, std::uint64_t request);
    /// Fails all open jobs, because this node is stopping.
    void close(const port::Turn& turn);

private:
    struct Open {
        RepairReport report;
        std::deque<Job> left;
        bool under_way = false;
        bool cancelled = false;
        JobDone then;
    };
    /// Removes the job and calls its callback if it has no steps left.
    void end_if_done(const port::Turn& turn, std::uint64_t request);

    std::map<std::uint64_t, Open> open_;
    std::uint64_t names_ = 0;
};

}  // namespace ashlar::repair
