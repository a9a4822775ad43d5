// Checks whether clients need TLS, and when the node's certificate expires.
#include <ctime>

#include "doctor/doctor.h"

namespace ashlar::cli::doctor {

Check check_security(const NodeSettings& settings) {
    Check out{"security", {}};
    const std::string mode = settings.values.contains("security.mode") ? settings.text("security.mode") : "off";
    out.measured = mode == "required" ? "clients must use TLS with a certificate"
                   : mode == "both"   ? "clients can use TLS, but no certificate is required"
                                      : "TLS is off: anyone who can reach the ports has access";
    if (settings.certificate_ends == 0) return out;
    constexpr std::time_t day = 24 * 3600;
    const std::time_t left = settings.certificate_ends - std::time(nullptr);
    out.measured += left < 0 ? "; the node's certificate expired " + std::to_string(-left / day) + " days ago"
                             : "; the node's certificate expires in " + std::to_string(left / day) + " days";
    if (settings.certificate_remedy.empty()) return out;
    out.harm = "Clients refuse to connect to a node whose certificate has expired.";
    out.remedy = settings.certificate_remedy;
    return out;
}

}  // namespace ashlar::cli::doctor
