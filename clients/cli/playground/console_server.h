// Serves a playground's web console: the nodes' usual pages, and one page for setting the load and killing nodes.
//
// The playground serves it because any node may be killed, and relays API requests to a node that answers. The server
// runs its own threads, but its methods must be called from one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "playground/layout.h"

namespace ashlar::cli::play {

/// A request from the playground page.
struct ConsoleOrder {
    std::string kill, start;     ///< Node names.
    std::optional<double> load;  ///< Requests per second.
    std::optional<bool> wave;    ///< Whether the load should rise and fall by itself.
};

/// The implementation is hidden, so that the rest of the command does not see the headers of the daemon.
class ConsoleServer {
public:
    /// The layout must outlive the server.
    static Result<std::unique_ptr<ConsoleServer>> open(const Layout& layout);
    virtual ~ConsoleServer() = default;

    /// Returns http://127.0.0.1:PORT/#/playground.
    virtual std::string link() const = 0;
    /// Sets the response of /api/v1/playground.
    virtual void publish(const boost::json::object& facts) = 0;
    virtual std::vector<ConsoleOrder> take_orders() = 0;
};

}  // namespace ashlar::cli::play
