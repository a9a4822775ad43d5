// What a command line asks of a playground, as values. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

namespace ashlar::cli {

struct Playground {
    int nodes = 3;             ///< in each data centre
    int waiting = 0;           ///< more of them there, which wait to be taken in
    bool any_waiting = false;  ///< as many as a kept directory has, should there be one
    int datacentres = 1;
    int machines = 0;  ///< in each data centre, which share its `nodes`; 0: each node stands for a machine
    std::string keep;  ///< the directory to use and leave; empty: a new one, removed at the end
    std::vector<std::string> addresses;                         ///< one for each node; empty: loopback and free ports
    std::vector<std::pair<std::string, std::string>> settings;  ///< of every node
    std::string daemon;                                         ///< empty: the one that belongs to this program
    bool prepare = false;                                       ///< write everything, start nothing
    bool secure = false;                                        ///< with keys: security.mode is required
    bool scales = false;                                        ///< takes in and lets go those that wait
    bool load = false;
    bool open = false;  ///< with its console in a browser
};

/// In all data centres together.
inline constexpr int playground_nodes_max = 32;

/// A playground, as typed: settings are NAME=VALUE.
struct TypedPlayground {
    int nodes = 3, datacentres = 1;
    int machines = 0;
    std::optional<int> waiting;
    std::string keep, addresses, daemon, scale;
    std::vector<std::string> settings;
    bool prepare = false, load = false, secure = false, open = false;
};

/// Fills `out` and gives nothing, or gives the usage failure to show.
std::optional<Failure> finish_playground(const TypedPlayground& typed, Playground& out);

}  // namespace ashlar::cli
