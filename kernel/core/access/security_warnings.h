// Remembers which members have reported an insecure setting or a failing audit log, so that every node's status can
// warn of it. A member repeats its report while the problem lasts (request/admin/rights_survey.h). Event loop only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::access {

struct Weakness {
    bool admits_plain = false;  ///< security.mode is not `required`, although access is restricted.
    bool audit_fails = false;   ///< security.audit_file cannot be written.
    bool any() const { return admits_plain || audit_fails; }
    bool operator==(const Weakness&) const = default;
};

/// Returns the warning for Weakness::admits_plain. `node` is a name, or "this node".
std::string admits_plain_words(View node);

class SecurityWarnings {
public:
    static constexpr Duration repeated_after = seconds(5);
    static constexpr Duration forgotten_after = seconds(20);
    struct Warning {
        std::string node;
        std::string text;
    };

    /// Records a member's current weakness, and returns the one that the member had reported before.
    Weakness report(Instant now, const std::string& node, Weakness weakness);
    std::vector<Warning> current(Instant now) const;

private:
    struct Report {
        Weakness weakness;
        Instant until;
    };
    std::map<std::string, Report> reports_;  ///< By member name.
};

}  // namespace ashlar::access
