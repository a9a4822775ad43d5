// Matches a name from the command line with the names of a CSV file's columns or a JSON object's members.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace ashlar::cli::import {

/// The position of the name that is spelled exactly like `wanted`. If there is none, the positions of all names that
/// differ from it only in case or in surrounding spaces. More than one position means that the name is ambiguous.
std::vector<std::size_t> fields_named(const std::vector<std::string_view>& names, std::string_view wanted);

}  // namespace ashlar::cli::import
