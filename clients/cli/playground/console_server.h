// The console of a playground: the page of its nodes, and one more on which somebody sets the load and kills nodes.
//
// It is served here, since any node may be killed, and takes its figures from one that answers. Threads of its own
// serve it; all calls are for one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "playground/layout.h"

namespace ashlar::cli::play {

/// What somebody asks for on the page of the load.
struct ConsoleOrder {
    std::string kill, start;     ///< nodes, by name
    std::optional<double> load;  ///< requests a second
    std::optional<bool> wave;    ///< the load rises and falls by itself
};

/// The implementation is hidden, so that the rest of the command does not see the headers of the daemon.
class ConsoleServer {
public:
    /// The layout must outlive the server.
    static Result<std::unique_ptr<ConsoleServer>> open(const Layout& layout);
    virtual ~ConsoleServer() = default;

    /// http://127.0.0.1:PORT/#/playground
    virtual std::string link() const = 0;
    /// What the route `playground` answers from now on.
    virtual void tell(const boost::json::object& facts) = 0;
    virtual std::vector<ConsoleOrder> take() = 0;
};

}  // namespace ashlar::cli::play
