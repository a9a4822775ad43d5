// Counts what users do at this node without having been granted it, so that closing refuses nobody by surprise; and
// remembers who has connected. Both within a bound, and until the node ends. Loop only.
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
    /// `table`: 0 for the cluster. True: it is the first such use, or the first for an hour or from this address.
    bool count(Instant now, const port::User& user, TableId table, kit::Rights right);
    void connected(Instant now, const std::string& user);
    /// Forgets the uses of which `is_over` says so.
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
