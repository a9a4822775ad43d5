#include "access/unnamed_uses.h"

#include <algorithm>

namespace ashlar::access {

bool UnnamedUses::count(Instant now, const port::User& user, TableId table, kit::Rights right) {
    auto at = uses_.find(std::tie(user.name(), table, right));
    if (at == uses_.end()) {
        if (uses_.size() >= wire::counted_uses_max)
            uses_.erase(std::ranges::min_element(uses_, {}, [](const auto& one) { return one.second.last; }));
        at = uses_.try_emplace({user.name(), table, right}).first;
    }
    Count& count = at->second;
    count.last = now;
    if (++count.times != 1 && now < count.told + seconds(3600) && count.address == user.address) return false;
    count.told = now;
    count.address = user.address;
    return true;
}

void UnnamedUses::connected(Instant now, const std::string& user) {
    if (users_.size() >= wire::counted_uses_max && !users_.contains(user))
        users_.erase(std::ranges::min_element(users_, {}, [](const auto& one) { return one.second; }));
    users_[user] = now;
}

std::vector<wire::CountedUse> UnnamedUses::uses(Instant now) const {
    std::vector<wire::CountedUse> out;
    for (const auto& [what, count] : uses_)
        out.push_back(
            {std::get<0>(what), std::get<1>(what), std::get<2>(what), count.times, now - count.last, count.address});
    return out;
}

std::vector<std::string> UnnamedUses::users() const {
    std::vector<std::string> out;
    for (const auto& [user, last] : users_) out.push_back(user);
    return out;
}

}  // namespace ashlar::access
