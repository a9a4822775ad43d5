#include "request/slow/client_names.h"

namespace ashlar::request {

const wire::ClientName& ClientNames::name_of(std::uint32_t number) const {
    static const wire::ClientName nobody;
    return number >= first_ && number - first_ < names_.size() ? *names_[number - first_] : nobody;
}

std::uint32_t ClientNames::enrol(const port::User& user) {
    // A certificate can have a longer name than a message between nodes allows.
    constexpr std::size_t user_bytes_max = 256;
    wire::ClientName name{user.name().substr(0, user_bytes_max), user.address, user.library};
    if (names_.size() == names_max && !numbers_.contains(name)) {
        first_ += names_max;
        numbers_.clear();
        names_.clear();
    }
    const auto [at, is_new] = numbers_.try_emplace(std::move(name), first_ + static_cast<std::uint32_t>(names_.size()));
    if (is_new) names_.push_back(&at->first);
    return user.client_number = at->second;
}

}  // namespace ashlar::request
