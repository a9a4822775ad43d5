// The processor time of the servers that run on this machine, found by the ports that they listen on.
#pragma once

#include <string>
#include <vector>

#include "connection/library.h"

namespace ashlar::cli::bench {

struct Server {
    std::string name;  ///< "ashlard 4711"
    double cpu_s = 0;  ///< since begin()
};

class Servers {
public:
    /// Which of these listen here, and belong to processes that we may look at.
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
