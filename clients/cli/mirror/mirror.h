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
    catch_up,     ///< Exit once the target has caught up. `check` and `accept_loss` exit then, too.
    check,        ///< Also repair the target with a new snapshot.
    accept_loss,  ///< Resume a stopped mirror by making the target equal to the source.
    copy_back,    ///< Give the source the data that it has lost, and leave the target as it is.
};

struct Job {
    Task task = Task::follow;
    Record own;                   ///< Names the tables, the token range and the lease. The holder is this process.
    std::string accepted_stop;    ///< For Task::accept_loss, the ID that the mirror printed when it stopped.
    std::int32_t wait_ms = 1000;  ///< The longest time that one call to the feed waits for changes.
    /// Fails if the source is itself a mirror of the target. It is called whenever the lock has been taken.
    Link::Attempt check_direction = [] { return Done{}; };
    /// Describes how the target's settings differ from the source's. It is called from time to time.
    std::function<Result<std::string>()> other_settings = [] { return std::string(); };
    std::string plan_command;  ///< The command that makes a reconciliation plan for these tables, for messages.
};

/// Runs until the task is done, or until a signal or a permanent failure.
Result<Done> run_mirror(Link& link, const Job& job);

}  // namespace ashlar::cli::mirror
