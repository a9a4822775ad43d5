#include "server/main/startup_report.h"

#include "kit/text.h"

namespace ashlar::server {

LastStop last_stop(const ledger::Ledger& ledger) {
    if (!ledger.has_state()) return LastStop::none;
    return ledger.state().clean ? LastStop::clean : LastStop::unclean;
}

std::string start_line(LastStop before, std::uint32_t incarnation, const EngineStats& engine,
                       const EngineFigures& figures, Duration took) {
    const char* stop = before == LastStop::none    ? "first start"
                       : before == LastStop::clean ? "the last shutdown was clean"
                                                   : "the last shutdown was not clean";
    std::string out = kit::text("serving after ", took.us / 1000, " ms: ", stop, ", incarnation ", incarnation,
                                ", about ", engine.entries_estimate, " entries, ", engine.disk_bytes, " bytes on disk");
    if (figures.replayed_records != 0)
        out += kit::text(", ", figures.replayed_records, " log records replayed (", figures.replayed_bytes, " bytes)");
    return out;
}

}  // namespace ashlar::server
