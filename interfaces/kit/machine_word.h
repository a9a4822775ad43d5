// In a rebalancing plan, "machine:NAME" can replace a node name, and means all nodes of that machine. The prefix is
// needed because a machine and its first node often have the same name.
#pragma once

#include <string>
#include <string_view>

namespace ashlar::kit {

inline constexpr std::string_view machine_word_begins = "machine:";

inline std::string machine_word(std::string_view machine) {
    return std::string(machine_word_begins).append(machine);
}

/// Returns NAME for "machine:NAME", and an empty string for any other word.
inline std::string_view machine_in(std::string_view word) {
    return word.starts_with(machine_word_begins) ? word.substr(machine_word_begins.size()) : std::string_view();
}

}  // namespace ashlar::kit
