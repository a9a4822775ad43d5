// Puts a node together from its parts and runs it. Main thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/seeded_random.h"
#include "host/config/flags.h"
#include "host/files/data_directory.h"
#include "host/log/console_log.h"
#include "host/metrics/metrics.h"
#include "host/security/key_files.h"
#include "host/startup/plugin_set.h"
#include "host/startup/setup.h"
#include "server/main/ready_file.h"
#include "server/systemd/service_manager.h"

namespace ashlar::host {

/// What is there before the data is touched. All of it outlives the node.
struct Process {
    const Flags& flags;
    Setup& setup;
    std::optional<DataDirectory>& directory;  ///< opened by serve(); must outlive the plugins
    PluginSet& plugins;
    ConsoleLog& log;
    Metrics& meter;
    base::SeededRandom& random;
    std::size_t descriptors;  ///< how many the process may open
    std::size_t open_files;   ///< how many table files the engine may keep open
    ServiceManager& service;
    ReadyFile& ready_file;
    std::shared_ptr<const TlsKeys> keys;  ///< empty: security.mode is off
};

/// Returns after a clean stop, or with the reason why the node cannot start.
Result<void> serve(const Process& process);

/// The keys that the configuration names, if other nodes will take them from the node of this name. Any thread.
Result<std::shared_ptr<const TlsKeys>> read_own_keys(const Config& config, const std::string& node,
                                                     KeyUse use = KeyUse::serve);

}  // namespace ashlar::host
