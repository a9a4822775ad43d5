// The console of a playground: the page of its nodes, and one more on which somebody sets the load and kills nodes.
//
// It is served here, since any node may be killed, and takes its figures from one that answers. Threads of its own
// serve it; all calls are for one thread.
#pragma once

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "playground/layout.h"

namespace ashlar::cli::play {

/// What somebody asks for on the page of the load.
struct ConsoleOrder {
    std::string kill, start;     ///< nodes, by name
    std::optional<double> load;  ///< requests a second
    std::optional<bool> wave;    ///< the load rises and falls by itself
};

class ConsoleServer {
public:
    /// The layout must outlive it.
    static Result<std::unique_ptr<ConsoleServer>> open(const Layout& layout);
    ~ConsoleServer();
    ConsoleServer(const ConsoleServer&) = delete;
    ConsoleServer& operator=(const ConsoleServer&) = delete;

    /// http://127.0.0.1:PORT/#/playground
    std::string link() const;
    /// What the route `playground` answers from now on.
    void tell(const boost::json::object& facts);
    std::vector<ConsoleOrder> take();

private:
    struct BrowserConnection {
        int socket = -1;
        std::atomic<bool> is_over{false};
        std::thread thread;
    };
    struct Answer {
        unsigned status = 200;
        std::string body;
    };
    ConsoleServer(const Layout& layout, int socket, std::uint16_t port);
    void accept();
    void serve(int socket);
    Answer playground(bool is_post, const std::string& body);
    /// From the node that answered last, or the next one that does.
    Answer ask_nodes(const std::string& target, bool is_post, const std::string& body);
    std::string ticket_of(std::size_t node, bool is_new);

    const Layout& layout_;
    const int socket_;
    const std::uint16_t port_;
    std::atomic<bool> stops_{false};
    std::mutex lock_;
    std::string facts_ = "{}";  ///< under lock_, as the next three
    std::vector<ConsoleOrder> orders_;
    std::size_t asked_ = 0;                       ///< the node that answered last
    std::map<std::size_t, std::string> tickets_;  ///< by node
    std::list<BrowserConnection> connections_;    ///< of the thread that accepts
    std::thread thread_;
};

}  // namespace ashlar::cli::play
