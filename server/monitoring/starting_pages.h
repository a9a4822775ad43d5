// Serves `/health` and `/ready` on a separate thread while the node starts. Opening the data may take minutes, and
// health checks must see that the process is alive.
//
// The listening socket is then handed to the event loop without being closed. Connections that are already open are
// still answered here.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <string>
#include <thread>

#include "server/http/http_server.h"

namespace ashlar::server {

class StartingPages {
public:
    /// The security mode and credentials are copied from `as`. `progress` describes the current stage of startup, and
    /// is called on the serving thread.
    StartingPages(Meter& meter, Log& log, const host::PortSecurity& as, std::function<std::string()> progress);
    ~StartingPages();
    StartingPages(const StartingPages&) = delete;
    StartingPages& operator=(const StartingPages&) = delete;

    /// Starts to serve and returns the bound address. Fails with io or unavailable, in which case nothing is served.
    Result<std::string> serve(const host::ListenAddress& address);
    /// Releases the listening socket. Call this only once.
    HttpPort hand_over();

private:
    HttpResponse page(View path) const;
    void woken();

    std::function<std::string()> progress_;
    host::Reactor reactor_;
    host::PortSecurity security_;
    HttpServer server_;
    std::promise<HttpPort> port_;
    bool is_handed_over_ = false;  ///< Used only by the serving thread.
    std::atomic<bool> is_ending_ = false;
    std::thread thread_;
};

}  // namespace ashlar::server
