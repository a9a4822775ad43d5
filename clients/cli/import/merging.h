// Values that merge (resolver crdt) from the text that readers get of them: the operations that make them anew. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace ashlar::cli::import {

/// Bytes for puts, to be done in this order, each of at most `bytes_most` if its parts allow. `kind` is that of an
/// export: "counter", "set", "register", "map". Nothing when the text is none of that kind.
std::optional<std::vector<std::string>> operations_for(const std::string& kind, const std::string& text,
                                                       std::size_t bytes_most);
/// The same as a single operation of any size, which also removes all that the put's context has seen. Nodes know it
/// since version 0.12.0.
std::optional<std::vector<std::string>> replacement_for(const std::string& kind, const std::string& text);

}  // namespace ashlar::cli::import
