// Serves `/health` and `/ready` while the node starts, on a thread of its own: opening the data may take minutes, and
// whoever asks must see that the process works.
//
// Its port then passes to the event loop, without a moment in which nobody listens. Who was connected by then is still
// answered here.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <string>
#include <thread>

#include "server/http/http_server.h"

namespace ashlar::host {

class StartingPages {
public:
    /// `as`: whose mode and keys are used. `progress`: what the start is doing; called on the thread.
    StartingPages(Meter& meter, Log& log, const PortSecurity& as, std::function<std::string()> progress);
    ~StartingPages();
    StartingPages(const StartingPages&) = delete;
    StartingPages& operator=(const StartingPages&) = delete;

    /// Gives the real address. Fails with io or unavailable, and then it serves nothing.
    Result<std::string> serve(const ListenAddress& address);
    /// Gives away the port, once.
    HttpPort hand_over();

private:
    HttpResponse page(View path) const;
    void woken();

    std::function<std::string()> progress_;
    Reactor reactor_;
    PortSecurity security_;
    HttpServer server_;
    std::promise<HttpPort> port_;
    bool is_handed_over_ = false;  ///< on the thread
    std::atomic<bool> is_ending_ = false;
    std::thread thread_;
};

}  // namespace ashlar::host
