// A node that takes no part, because another process has its identity (identity_check.h) or its disk turned out to be
// an older copy after the start. It refuses all requests, leaves its data untouched, and says why in its status.
//
// If two processes named versions under one identity, writes would be lost. Only a restart ends this state. Loop only.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "port/turn.h"
#include "wire/message.h"

namespace ashlar::node {

class Quarantine {
public:
    /// `double_at`: address of the other process, which is told of this one; empty: none.
    Quarantine(Log& log, std::string duplicate_at, wire::RosterEntry self);

    /// Other members remember a later incarnation than this disk does.
    void stand_as_copy(std::uint32_t life);
    /// Stops taking part for this reason, unless there already is one.
    void stand(std::string problem);
    bool stands() const { return !problem_.empty(); }
    void step(const port::Turn& turn, const port::Event& event);
    /// For status; empty: the node takes part.
    const std::string& problem() const { return problem_; }

private:
    Log& log_;
    std::string double_at_;
    wire::RosterEntry self_;
    std::string problem_;
    Instant tell_at_{0};
};

}  // namespace ashlar::node
