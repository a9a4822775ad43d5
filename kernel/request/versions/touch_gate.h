// Decides whether this node lengthens lives: only while all members join the forms of a version by their expiry.
//
// An older node lets an expired form win over a later expiry. It would lose the value, and differ from the other owners
// until the later expiry has come. Loop only.
#pragma once

#include <optional>

#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::request {

class TouchGate {
public:
    TouchGate(const ledger::Changes& changes, const member::Members& members) : changes_(changes), members_(members) {}

    bool is_open();

private:
    bool knows_touches(NodeId node) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    /// What `open_` is true of: the epoch, and Members::changes().
    std::optional<std::pair<Epoch, std::uint64_t>> as_of_;
    bool open_ = false;
};

}  // namespace ashlar::request
