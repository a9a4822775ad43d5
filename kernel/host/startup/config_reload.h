// Reloads the configuration on SIGHUP while the node runs.
//
// A separate thread reads and validates the files, including the TLS credentials, as a start would. If there is any
// error, nothing changes. Otherwise the settings that can change at run time take effect, and the log names those that
// need a restart. The memory check of a start is repeated. Use the class only on the event loop, and keep it alive
// while the loop runs.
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
        std::function<Result<Keys>(const Config&)> read_keys;  ///< Called on the reading thread.
        /// Called once the new settings are in `running`, with the reloaded credentials. Returns a description of how
        /// the credentials changed, for the log.
        std::function<std::string(Keys)> changed;
        /// Called at the end of each reload. `mistake` is empty on success, and otherwise is an error that would also
        /// prevent a start.
        std::function<void(const std::string& mistake)> ended;
    };
    /// `descriptors` is the process's limit on open files.
    ConfigReload(Reactor& reactor, const Flags& flags, Setup& running, std::size_t descriptors, Log& log,
                 Handlers handlers);
    void begin();

private:
    void poll_result();
    void end();
    struct Read {
        Setup setup;
        Keys keys;
    };
    Result<Read> read(const PluginRegistry& registry) const;
    void apply_settings(Read& again);
    void check_memory(const MemoryPlan& after_restart);

    const Flags& flags_;
    Setup& running_;
    std::size_t descriptors_;
    Log& log_;
    Handlers handlers_;
    Timer timer_;
    std::future<Result<Read>> reading_;
    bool is_asked_again_ = false;  ///< Another reload was requested while the files were being read.
};

}  // namespace ashlar::host
