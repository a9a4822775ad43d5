// Joins names with commas for a message: joined({"n1", "n2"}) is "n1, n2".
#pragma once

#include <string>

namespace ashlar::kit {

template <class Names>
std::string joined(const Names& names) {
    std::string out;
    for (const auto& name : names) out.append(out.empty() ? "" : ", ").append(name);
    return out;
}

}  // namespace ashlar::kit
