// What the simulated operator knows about permissions: whether each is granted, and which machines have confirmed that.
//
// This model never looks at a node's state. A permission is unknown while it is being changed, and after a change with
// an unknown outcome.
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
        std::set<std::size_t> known_at;  ///< The indexes of the machines that have confirmed the value.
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
    std::set<std::size_t> confirming;  ///< The machines that have been members since the current change began.
    bool is_changing = false;
    bool has_table = false;  ///< Whether the operator believes that the table exists.
};

}  // namespace ashlar::sim
