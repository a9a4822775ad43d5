// A one-way mirror: applies a table's change feed to a table in another cluster (docs/disaster_recovery.md).
//
// It follows two rules. It never destroys what may be the last copy, but stops until an operator has decided. And its
// lag is the true recovery point: it advances only on evidence that the target has every write up to that time.
#pragma once

#include "mirror/record.h"

namespace ashlar::cli::mirror {

enum class Task : std::uint8_t {
    follow,
    catch_up,     ///< Exit once the target has caught up. The following tasks do so too.
    check,        ///< Also make a snapshot.
    accept_loss,  ///< End a stop by making the target equal to the source.
    copy_back,    ///< End a stop by giving the source what it has lost.
};

struct Plan {
    Task task = Task::follow;
    Record own;                   ///< The link, the share and the lease. The holder is the name of this process.
    std::string accepted_stop;    ///< For Task::accept_loss, the ID of the stop.
    std::int32_t wait_ms = 1000;  ///< how long a call waits for changes at most
    /// Called whenever the lock has been taken.
    Link::Attempt check_direction = [] { return Done{}; };
};

/// Runs until the task is done, or until a signal or a permanent failure.
Result<Done> run_mirror(Link& link, const Plan& plan);

}  // namespace ashlar::cli::mirror
