// Isolates a node if another process has its identity (identity_check.h), or if its disk turns out to be an outdated
// copy after the start. The node rejects all requests, leaves its data untouched, and gives the reason in its status.
//
// If two processes created versions under one identity, writes would be lost. Only a restart ends this state. Event
// loop only.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "port/turn.h"
#include "wire/message.h"

namespace ashlar::node {

class Quarantine {
public:
    /// If `duplicate_at` is not empty, it is the address of the other process, which is then notified of this one.
    Quarantine(Log& log, std::string duplicate_at, wire::RosterEntry self);

    /// Enters quarantine because other members remember the incarnation `life`, which is later than this disk records.
    void enter_as_outdated_copy(std::uint32_t life);
    /// Enters quarantine for this reason, unless the node is quarantined already.
    void enter(std::string problem);
    bool is_active() const { return !problem_.empty(); }
    void step(const port::Turn& turn, const port::Event& event);
    /// Returns the reason for the status, or an empty string if the node is not quarantined.
    const std::string& problem() const { return problem_; }

private:
    Log& log_;
    std::string duplicate_at_;
    wire::RosterEntry self_;
    std::string problem_;
    Instant notify_at_{0};
};

}  // namespace ashlar::node
