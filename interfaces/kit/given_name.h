// The names that `ashlar cluster autoscale` gives to new nodes: "east-5" in the data centre east, or else "node-5".
#pragma once

#include <string>
#include <string_view>

namespace ashlar::kit {

/// Returns the prefix of an autoscaled node's name, such as "east-". `datacentre` is empty if the cluster has no named
/// data centres.
inline std::string given_name_begins(std::string_view datacentre) {
    return std::string(datacentre.empty() ? "node" : datacentre) + "-";
}

/// Whether autoscale could have given this name to a node in this data centre.
inline bool is_given_name(std::string_view name, std::string_view datacentre) {
    for (const std::string& begins : {given_name_begins(datacentre), given_name_begins("")}) {
        if (!name.starts_with(begins)) continue;
        const std::string_view number = name.substr(begins.size());
        if (!number.empty() && number.find_first_not_of("0123456789") == std::string_view::npos) return true;
    }
    return false;
}

}  // namespace ashlar::kit
