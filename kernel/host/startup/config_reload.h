// Reloads the configuration while the node runs, on SIGHUP.
//
// A thread of its own reads and checks the files as a start would, those with keys among them. If there is a mistake,
// nothing changes. Settings that can change while the node runs take effect; the log names those that need a restart.
// Loop only; lives as long as the loop runs.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>

#include "ashlar/host.h"
#include "host/config/flags.h"
#include "host/event_loop/timer.h"
#include "host/security/tls_keys.h"
#include "host/startup/setup.h"

namespace ashlar::host {

class ConfigReload {
public:
    using Keys = std::shared_ptr<const TlsKeys>;
    struct Handlers {
        std::function<Result<Keys>(const Config&)> read_keys;  ///< on a thread of its own
        /// Settings in `running` and keys have been read again. Gives what is new about the keys, for the log.
        std::function<std::string(Keys)> changed;
        /// Of each reload, with its mistake, for which a start would be refused too; empty: there was none.
        std::function<void(const std::string& mistake)> ended;
    };
    /// `descriptors`: how many the process may open.
    ConfigReload(Reactor& reactor, const Flags& flags, Setup& running, std::size_t descriptors, Log& log,
                 Handlers handlers);
    void begin();

private:
    void look();
    void end();
    struct Read {
        Setup setup;
        Keys keys;
    };
    Result<Read> read(const PluginRegistry& registry) const;
    void take(Read& again);

    const Flags& flags_;
    Setup& running_;
    std::size_t descriptors_;
    Log& log_;
    Handlers handlers_;
    Timer timer_;
    std::future<Result<Read>> reading_;
    bool is_asked_again_ = false;  ///< while it was reading
};

}  // namespace ashlar::host
