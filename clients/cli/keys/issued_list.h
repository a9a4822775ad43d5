// The file issued.jsonl records the certificates that a CA has issued, one per line, oldest first.
//
// The file is append-only: a line with the role `revoked` marks an earlier certificate as revoked. Lines from earlier
// releases lack `days` and the CA fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "keys/certificate.h"

namespace ashlar::cli::keys {

struct IssuedLine {
    std::string serial;
    Role role = Role::client;
    std::string name;
    std::string until;  ///< The expiry date.
    std::vector<std::string> addresses;
    int days = 0;           ///< The validity that was requested. 0 if unknown.
    std::string authority;  ///< The serial number of the signing CA. Empty means the first CA.
    /// The serial numbers of the CAs that the certificate's holder trusts. Empty means the first CA.
    std::vector<std::string> trusted;
    bool is_revoked = false;
};

class IssuedList {
public:
    explicit IssuedList(const std::string& directory) : path_(directory + "/issued.jsonl") {}

    /// Skips lines that are damaged or have an unknown role.
    Result<std::vector<IssuedLine>> read() const;
    /// Appends the line and syncs the file.
    Result<Done> add(const IssuedLine& line) const;
    Result<Done> add_revocation(const std::string& serial) const;

private:
    Result<Done> append(std::string text) const;

    std::string path_;
};

/// Formats seconds since 1970 as a date such as 2027-12-22.
std::string day_of(std::int64_t seconds);
/// Applies the same rule as the nodes: a certificate expires soon in the last third of its validity, up to 30 days.
bool ends_soon(const IssuedLine& line, std::int64_t now);
/// Returns the latest certificate with this role and name.
std::optional<IssuedLine> last_of(const std::vector<IssuedLine>& lines, Role role, const std::string& name);
/// Returns the latest certificate of each role and name, unless it expired before `today`, a date such as 2027-12-22.
std::vector<IssuedLine> current(const std::vector<IssuedLine>& lines, const std::string& today);

}  // namespace ashlar::cli::keys
