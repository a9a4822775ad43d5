// A one-way mirror, which applies a source table's change feed to a target table in another cluster
// (docs/disaster_recovery.md). Its recovery point is the time up to which the target has all of the source's writes.
//
// The mirror follows two rules. First, it never destroys what may be the last copy of some data, but stops until an
// operator has decided. Second, it advances the recovery point only when it has evidence that the target has every
// write up to that time.
#pragma once

#include "mirror/record.h"

namespace ashlar::cli::mirror {

enum class Task : std::uint8_t {
    follow,
    catch_up,     ///< Exit once the target has caught up. Every task except `follow` exits at that point.
    check,        ///< Also repair the target with a new snapshot.
    accept_loss,  ///< Resume a stopped mirror by making the target equal to the source.
    copy_back,    ///< Resume a stopped mirror by copying the lost data back to the source.
};

struct Plan {
    Task task = Task::follow;
    Record own;                   ///< Names the tables, the token range and the lease. The holder is this process.
    std::string accepted_stop;    ///< For Task::accept_loss, the ID that the mirror printed when it stopped.
    std::int32_t wait_ms = 1000;  ///< The longest time that one call to the feed waits for changes.
    /// Fails if the source is itself a mirror of the target. It is called whenever the lock has been taken.
    Link::Attempt check_direction = [] { return Done{}; };
};

/// Runs until the task is done, or until a signal or a permanent failure.
Result<Done> run_mirror(Link& link, const Plan& plan);

}  // namespace ashlar::cli::mirror
