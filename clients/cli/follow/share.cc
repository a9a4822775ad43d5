#include "follow/share.h"

#include "arguments/duration.h"
#include "kit/hash.h"
#include "kit/token_function.h"

namespace ashlar::cli::follow {

std::optional<Share> Share::parse(std::string_view text) {
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos) return std::nullopt;
    const auto count = parse_number(text.substr(slash + 1), 1, count_max);
    const auto number = parse_number(text.substr(0, slash), 1, count.value_or(0));
    if (!count || !number) return std::nullopt;
    return Share{static_cast<std::int32_t>(*number), static_cast<std::int32_t>(*count)};
}

bool Share::contains(std::uint64_t token) const {
    __extension__ using Wide = unsigned __int128;
    const auto border = [this](std::int32_t before) {
        return (static_cast<Wide>(before) << 64) / static_cast<Wide>(count);
    };
    return border(number - 1) <= token && token < border(number);
}

bool Share::contains(const Share& other) const {
    return std::int64_t{number - 1} * other.count <= std::int64_t{other.number - 1} * count &&
           std::int64_t{other.number} * count <= std::int64_t{number} * other.count;
}

bool Share::overlaps(const Share& other) const {
    return std::int64_t{number - 1} * other.count < std::int64_t{other.number} * count &&
           std::int64_t{other.number - 1} * count < std::int64_t{number} * other.count;
}

std::optional<std::uint64_t> token_of(std::string_view key, std::string_view function, std::string_view group_by) {
    if (const std::size_t separator = key.find(group_by); separator != 0) key = key.substr(0, separator);
    if (function == kit::xxh3_function) return kit::hash64(key);
    if (function != kit::key_prefix_function) return std::nullopt;
    std::uint64_t token = 0;
    for (std::size_t i = 0; i < 8; ++i) token = token << 8 | (i < key.size() ? static_cast<unsigned char>(key[i]) : 0u);
    return token;
}

}  // namespace ashlar::cli::follow
