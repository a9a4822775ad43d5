// The newest node protocol that every member speaks, for features that must wait until a rolling upgrade has finished.
// Event loop only.
#pragma once

#include <optional>

#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::request {

class CommonProtocol {
public:
    CommonProtocol(const ledger::Changes& changes, const member::Members& members)
        : changes_(changes), members_(members) {}

    /// Returns the protocol, using the last known one for members that are down, or 0 if a member was never heard from.
    std::uint8_t get();

private:
    const ledger::Changes& changes_;
    const member::Members& members_;
    /// The epoch and the value of Members::changes() for which `protocol_` was computed.
    std::optional<std::pair<Epoch, std::uint64_t>> as_of_;
    std::uint8_t protocol_ = 0;
};

}  // namespace ashlar::request
