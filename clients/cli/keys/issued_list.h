// What an authority has issued: issued.jsonl, one line for each certificate, in the order in which they were made.
//
// Lines are only added; one with the role `revoked` marks an earlier certificate. Those of earlier releases have no
// `days` and no authorities.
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
    std::string until;  ///< the day on which it ends
    std::vector<std::string> addresses;
    int days = 0;                      ///< for which it was made; 0: not known
    std::string authority;             ///< serial of the one that signed it; empty: of the first
    std::vector<std::string> trusted;  ///< serials of those that its files trust; empty: the first
    bool is_revoked = false;
};

class IssuedList {
public:
    explicit IssuedList(const std::string& directory) : path_(directory + "/issued.jsonl") {}

    /// Lines that are damaged or of a later release's kind are passed over.
    Result<std::vector<IssuedLine>> read() const;
    /// On disk when it returns.
    Result<Done> add(const IssuedLine& line) const;
    Result<Done> add_revocation(const std::string& serial) const;

private:
    Result<Done> append(std::string text) const;

    std::string path_;
};

/// Such as 2027-12-22, of seconds since 1970.
std::string day_of(std::int64_t seconds);
/// By the rule of nodes: when a third of its life is left, and at most 30 days.
bool ends_soon(const IssuedLine& line, std::int64_t now);
/// The last one of this role and name.
std::optional<IssuedLine> last_of(const std::vector<IssuedLine>& lines, Role role, const std::string& name);
/// The last one of each role and name, without those that have ended before `today` (2027-12-22).
std::vector<IssuedLine> current(const std::vector<IssuedLine>& lines, const std::string& today);

}  // namespace ashlar::cli::keys
