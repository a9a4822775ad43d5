#include "access/security_warnings.h"

#include "kit/text.h"

namespace ashlar::access {

std::string admits_plain_words(View node) {
    return kit::text(node,
                     " has security.mode set to both or off although access is restricted, so any client that connects "
                     "without TLS could impersonate a node: set security.mode to required on that node and reload it");
}

Weakness SecurityWarnings::report(Instant now, const std::string& node, Weakness weakness) {
    std::erase_if(reports_, [now](const auto& one) { return one.second.until <= now; });
    Report& report = reports_[node];
    const Weakness before = report.weakness;
    report = {weakness, now + forgotten_after};
    return before;
}

std::vector<SecurityWarnings::Warning> SecurityWarnings::current(Instant now) const {
    std::vector<Warning> out;
    for (const auto& [node, report] : reports_) {
        if (report.until <= now) continue;
        if (report.weakness.admits_plain) out.push_back({node, admits_plain_words(node)});
        if (report.weakness.audit_fails)
            out.push_back(
                {node,
                 kit::text(node, " cannot write its audit file: run `ashlar status` on that node for the reason")});
    }
    return out;
}

}  // namespace ashlar::access
