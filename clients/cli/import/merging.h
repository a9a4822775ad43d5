// Converts the exported text of a CRDT value into the operations that recreate the value.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace ashlar::cli::import {

/// Returns the operations to put, in order, each of at most `bytes_most` bytes unless a single element is larger.
/// `kind` is "counter", "set", "register" or "map". Returns nothing if the text is not a value of that kind.
std::optional<std::vector<std::string>> operations_for(const std::string& kind, const std::string& text,
                                                       std::size_t bytes_most);
/// Like operations_for(), but returns a single operation of any size, which also removes everything that the put's
/// causal context covers. Requires nodes of 0.12.0 or later.
std::optional<std::vector<std::string>> replacement_for(const std::string& kind, const std::string& text);

}  // namespace ashlar::cli::import
