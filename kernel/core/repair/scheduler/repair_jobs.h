// Operators' repair jobs: the partitions that each still has to compare, and the results so far.
//
// Bounded: a limited number of jobs at a time. Each job runs one round at a time, over one partition, or over several
// of the same table and owners if there are many. Loop only.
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

/// What one round compares for a repair job: a partition, a part of it, or several partitions.
struct Job {
    std::uint64_t request = 0;
    PartitionSchedule::Place place;
    std::vector<TokenRange> tokens;  ///< the requested part of the partition; or whole ones, the first is `place`
    std::string datacentre;          ///< as in RepairRequest
    bool dry_run = false;
    unsigned tries = 0;
    Instant not_before{0};
};

class RepairJobs {
public:
    static constexpr std::size_t open_most = 16;

    /// `then` is called within the call if there is nothing to do.
    Result<std::uint64_t> open(const port::Turn& turn, std::vector<Job> jobs, JobDone then);
    /// The next partition to compare; nothing while each job has one in progress.
    std::optional<Job> next(Instant now);
    /// Adds the result of what next() returned: so many partitions were `equal`; `tally` says why it failed. May end
    /// the job: look it up again afterwards.
    void done(const port::Turn& turn, const Job& job, bool answered, std::size_t equal, const RepairReport& tally);
    /// Compares its partitions one by one instead.
    void split(const Job& job);
    /// Repeats a comparison whose obstacle will pass (the rings agree soon, a permit is known by now). False: it was
    /// tried too often, or the job has ended.
    bool again(Job job, Instant now);
    std::optional<RepairReport> progress(std::uint64_t request) const;
    /// May end the job: look it up again afterwards.
    void cancel(const port::Turn& turn, std::uint64_t request);
    /// Tells every caller that this node stops.
    void close(const port::Turn& turn);

private:
    struct Open {
        RepairReport report;
        std::deque<Job> left;
        bool under_way = false;
        bool cancelled = false;
        JobDone then;
    };
    /// May end the job: look it up again afterwards.
    void end_if_done(const port::Turn& turn, std::uint64_t request);

    std::map<std::uint64_t, Open> open_;
    std::uint64_t names_ = 0;
};

}  // namespace ashlar::repair
