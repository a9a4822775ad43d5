// The options of `ashlar playground`.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

namespace ashlar::cli {

struct Playground {
    int nodes = 3;    ///< Per data centre.
    int waiting = 0;  ///< Spare nodes per data centre, which wait to be added.
    /// Accepts an existing --keep directory even if its number of spare nodes differs from `waiting`.
    bool any_waiting = false;
    int datacentres = 1;
    int machines = 0;  ///< Machines per data centre, among which `nodes` are divided. 0 means one for each node.
    std::string keep;  ///< The directory to use and keep. If empty, a temporary one is used.
    std::vector<std::string> addresses;  ///< One for each node. If empty, free loopback ports are used.
    std::vector<std::pair<std::string, std::string>> settings;  ///< Applied to every node.
    std::string daemon;    ///< The path of ashlard. If empty, the one installed with this program.
    bool prepare = false;  ///< Writes the files but starts no node.
    bool secure = false;   ///< Creates certificates and sets security.mode to required.
    bool scales = false;   ///< Adds and removes the spare nodes automatically.
    bool load = false;
    bool open = false;  ///< Opens the console in a browser.
};

/// The limit for all data centres together.
inline constexpr int playground_nodes_max = 32;

/// The playground's options before validation. Settings have the form NAME=VALUE.
struct TypedPlayground {
    int nodes = 3, datacentres = 1;
    int machines = 0;
    std::optional<int> waiting;
    std::string keep, addresses, daemon, scale;
    std::vector<std::string> settings;
    bool prepare = false, load = false, secure = false, open = false;
};

/// Validates the options and fills in `out`. Returns the usage error, if any.
std::optional<Failure> finish_playground(const TypedPlayground& typed, Playground& out);

}  // namespace ashlar::cli
