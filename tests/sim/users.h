// What an operator was told about rights: for each of them its value, and which machines have confirmed that.
//
// It never looks at a node's state. A right that is being changed, or whose change had no clear end, is not known.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>

namespace ashlar::sim {

struct Users {
    static constexpr std::size_t count = 2;
    static constexpr const char* table = "guarded";

    struct Fact {
        bool holds = false;
        std::set<std::size_t> known_at;  ///< places of machines
        std::uint64_t changes = 0;

        std::optional<bool> at(std::size_t place) const {
            return known_at.contains(place) ? std::optional(holds) : std::nullopt;
        }
    };
    struct User {
        Fact reads, writes, revoked;
    };

    void disk_lost(std::size_t place) {
        for (User& user : users)
            for (Fact* fact : {&user.reads, &user.writes, &user.revoked}) fact->known_at.erase(place);
        confirming.erase(place);
    }

    std::array<User, count> users{};
    std::set<std::size_t> confirming;  ///< members since the open change began
    bool is_changing = false;
    bool has_table = false;  ///< as the operator believes
};

}  // namespace ashlar::sim
