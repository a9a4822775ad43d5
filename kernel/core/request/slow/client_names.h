// Gives each distinct client a number, so that a request can name its client after the connection has closed without
// copying any strings.
//
// The memory is bounded: when there are too many names, all are forgotten, and connected clients get new numbers.
#pragma once

#include <map>
#include <vector>

#include "port/user.h"
#include "wire/slow_entry.h"

namespace ashlar::request {

class ClientNames {
public:
    static constexpr std::size_t names_max = 4096;

    /// Never returns 0. The number is cached in `user`.
    std::uint32_t number_of(const port::User& user) {
        return user.client_number >= first_ ? user.client_number : enrol(user);
    }
    /// Returns an empty name if the number is 0 or has been forgotten.
    const wire::ClientName& name_of(std::uint32_t number) const;

private:
    std::uint32_t enrol(const port::User& user);

    std::map<wire::ClientName, std::uint32_t> numbers_;
    std::vector<const wire::ClientName*> names_;  ///< The keys of `numbers_`, indexed by number minus `first_`.
    std::uint32_t first_ = 1;
};

}  // namespace ashlar::request
