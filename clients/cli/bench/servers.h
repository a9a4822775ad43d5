// Measures the CPU time of the servers on this machine, which are found by the ports that they listen on.
#pragma once

#include <string>
#include <vector>

#include "connection/library.h"

namespace ashlar::cli::bench {

struct Server {
    std::string name;  ///< The program's name and process ID, such as "ashlard 4711".
    double cpu_s = 0;  ///< The CPU time since begin().
};

class Servers {
public:
    /// Finds the local processes that listen on these endpoints, as far as this user may inspect them.
    explicit Servers(const std::vector<Endpoint>& endpoints);

    void begin();
    std::vector<Server> used() const;

private:
    struct Process {
        int number = 0;
        double began_s = 0;
    };
    std::vector<Process> processes_;
};

}  // namespace ashlar::cli::bench
