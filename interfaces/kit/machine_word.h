// Where a plan takes the name of a node, "machine:NAME" stands for all nodes of that machine. A machine and its first
// node often have the same name, so the name alone would not tell.
#pragma once

#include <string>
#include <string_view>

namespace ashlar::kit {

inline constexpr std::string_view machine_word_begins = "machine:";

inline std::string machine_word(std::string_view machine) {
    return std::string(machine_word_begins).append(machine);
}

/// The machine that a word names; empty: none.
inline std::string_view machine_in(std::string_view word) {
    return word.starts_with(machine_word_begins) ? word.substr(machine_word_begins.size()) : std::string_view();
}

}  // namespace ashlar::kit
