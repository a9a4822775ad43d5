// Looks at the node's files with keys every few seconds, so that renewed ones are used without a signal.
//
// In Kubernetes a link is turned to the new files, a program of the authority writes a certificate and then its key,
// an operator copies a file: what does not fit, or is not valid yet, is left until it is, and the log says so if that
// lasts. A thread of its own reads, since the files may be on a share that hangs. Loop only; lives as long as the loop
// runs.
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
        /// Gives what reads the files that the configuration of now names, on any thread; empty: there are none.
        std::function<std::function<Result<Keys>()>()> reader;
        std::function<Keys()> in_use;
        std::function<void(Keys)> changed;
    };
    KeyWatch(Reactor& reactor, Log& log, Handlers handlers, Duration pause = seconds(10));
    void begin();
    /// The configuration was read again: what is being read now may be of files that it does not name any more.
    void forget() { is_outdated_ = reading_.valid(); }

private:
    void read();
    void look();
    void take(const Result<Keys>& found);
    std::string fault_of(const Result<Keys>& found) const;

    Reactor& reactor_;
    Log& log_;
    Handlers handlers_;
    const Duration pause_;
    Timer timer_;
    std::future<Result<Keys>> reading_;
    bool is_outdated_ = false;
    std::string mistake_;  ///< found the last time
    bool is_mistake_told_ = false;
};

}  // namespace ashlar::host
