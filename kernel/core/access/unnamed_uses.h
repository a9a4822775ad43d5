// Counts the requests that users make at this node without a grant, so that an operator can see who would be locked out
// by a restriction. Also records who has connected. Both lists are bounded and kept only in memory. Event loop only.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "port/user.h"
#include "wire/message.h"

namespace ashlar::access {

class UnnamedUses {
public:
    /// Counts a request without a grant. `table` is 0 for a cluster permission. Returns true if the request should be
    /// logged, which is when it is the first of its kind, its address has changed, or none was logged for an hour.
    bool count(Instant now, const port::User& user, TableId table, kit::Rights right);
    void connected(Instant now, const std::string& user);
    /// Forgets the uses for which is_over(user, table, right) returns true.
    template <class IsOver>
    void forget(IsOver is_over) {
        std::erase_if(uses_, [&](const auto& one) { return std::apply(is_over, one.first); });
    }
    std::vector<wire::CountedUse> uses(Instant now) const;
    std::vector<std::string> users() const;

private:
    struct Count {
        std::uint64_t times = 0;
        Instant last{0};
        Instant told{0};
        std::string address;
    };
    std::map<std::tuple<std::string, TableId, kit::Rights>, Count, std::less<>> uses_;
    std::map<std::string, Instant> users_;
};

}  // namespace ashlar::access
