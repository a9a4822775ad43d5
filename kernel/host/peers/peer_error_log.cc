#include "host/peers/peer_error_log.h"

#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::host {

void PeerErrorLog::tell(LogLevel level, const std::string& address, PeerProblem problem, View sentence, Instant now) {
    counters_.of(problem).add();
    if (problem == PeerProblem::refused_cluster || problem == PeerProblem::refused_protocol ||
        problem == PeerProblem::refused_parts || problem == PeerProblem::refused_identity)
        newest_refusal_ = member::printable(kit::text(address, ": ", sentence));
    if (auto line = said_.say(address, kit::text(address, ": ", sentence), now))
        log_.write_fields(level, kit::text(counters_.port.prefix(), ": ", *line), {{"peer_address", address}});
}

void PeerErrorLog::mention(LogLevel level, const std::string& about, View sentence, Instant now) {
    if (auto line = said_.say(about, sentence, now)) log_.write(level, kit::text(counters_.port.prefix(), ": ", *line));
}

}  // namespace ashlar::host
