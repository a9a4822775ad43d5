// Starts other programs. Every process that the command creates comes from spawn().
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

namespace ashlar::cli {

using Environment = std::vector<std::pair<std::string, std::string>>;

struct SpawnOptions {
    /// A program in its own process group or session does not receive Ctrl-C from our terminal.
    enum class Leads { nothing, group, session };
    /// Special values for `in`, `out` and `error`: share this process's stream, or use /dev/null.
    static constexpr int inherited = -1, null_device = -2;

    int in = inherited, out = inherited, error = inherited;
    bool closes_others = false;  ///< The program inherits no other descriptor, such as a socket that Asio opened.
    Leads leads = Leads::nothing;
    bool ends_with_us = false;       ///< The program receives SIGTERM when the calling thread ends.
    Environment environment = {};    ///< Variables to add to our own environment.
    std::string hidden_prefix = {};  ///< Variables with this prefix are not passed on.
};

struct Spawned {
    pid_t process = -1;  ///< The child's process ID, or -1 if none could be created.
    /// The errno of a failure, or 0. If `process` is valid too, then exec() failed, and the child exits with code 127.
    int error = 0;
};

/// Runs `words`, searching PATH for the first. The program starts with no signal blocked and SIGPIPE not ignored.
Spawned spawn(std::vector<std::string> words, const SpawnOptions& options);

struct Printed {
    int exit = -1;  ///< The exit code, or -1 if the program could not be run or was killed by a signal.
    std::string out;
    std::string error;
};

/// Runs a program to its end, without input, and returns what it printed.
Printed run_program(const std::vector<std::string>& words);

}  // namespace ashlar::cli
