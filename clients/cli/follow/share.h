// Divides a change feed into equal ranges of tokens, called shares, so that several processes can follow it together.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ashlar::cli::follow {

struct Share {
    static constexpr std::int32_t count_max = 65'536;

    /// Parses a text such as "3/8".
    static std::optional<Share> parse(std::string_view text);
    std::string text() const { return std::to_string(number) + "/" + std::to_string(count); }

    bool contains(std::uint64_t token) const;
    bool contains(const Share& other) const;
    bool overlaps(const Share& other) const;

    std::int32_t number = 1, count = 1;
};

/// Returns the token of a key, or nothing if `function`, a RingResponse.token_function, is unknown. `group_by` is the
/// table's separator, or empty.
std::optional<std::uint64_t> token_of(std::string_view key, std::string_view function, std::string_view group_by);

}  // namespace ashlar::cli::follow
