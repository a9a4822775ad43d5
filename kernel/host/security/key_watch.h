// Polls the node's certificate and key files every few seconds, so that renewed ones take effect without a signal.
//
// The files are not always replaced atomically: Kubernetes switches a symbolic link, but a CA's agent may write the
// certificate before the key, and an operator may copy them. Files that do not match, or are not valid yet, are
// therefore ignored until they are usable, and a warning is logged if the problem persists. The files are read on a
// separate thread, because they may be on a network share that hangs. Use the class only on the event loop, and keep it
// alive while the loop runs.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>

#include "ashlar/host.h"
#include "host/event_loop/timer.h"
#include "host/security/tls_keys.h"

namespace ashlar::host {

class KeyWatch {
public:
    using Keys = std::shared_ptr<const TlsKeys>;
    struct Handlers {
        /// Returns a function that reads the currently configured files and may run on any thread. The function is
        /// empty if no files are configured.
        std::function<std::function<Result<Keys>()>()> reader;
        std::function<Keys()> in_use;
        std::function<void(Keys)> changed;
    };
    KeyWatch(Reactor& reactor, Log& log, Handlers handlers, Duration pause = seconds(10));
    void begin();
    /// Discards the result of a read in progress. Call this after a reload, which may have changed the file names.
    void forget() { is_outdated_ = reading_.valid(); }

private:
    void read();
    void poll_result();
    void apply_result(const Result<Keys>& found);
    std::string fault_of(const Result<Keys>& found) const;

    Reactor& reactor_;
    Log& log_;
    Handlers handlers_;
    const Duration pause_;
    Timer timer_;
    std::future<Result<Keys>> reading_;
    bool is_outdated_ = false;
    std::string last_problem_;  ///< The problem that the previous poll found.
    bool is_problem_logged_ = false;
};

}  // namespace ashlar::host
