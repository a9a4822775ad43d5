// Assembles a node from its parts and runs it on the main thread.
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

namespace ashlar::server {

/// The objects that exist before the data directory is opened. All of them outlive the node.
struct Process {
    const host::Flags& flags;
    host::Setup& setup;
    std::optional<host::DataDirectory>& directory;  ///< Opened by serve(). It must outlive the plugins.
    host::PluginSet& plugins;
    host::ConsoleLog& log;
    host::Metrics& meter;
    base::SeededRandom& random;
    std::size_t descriptors;  ///< The process's limit on open files.
    std::size_t open_files;   ///< How many SSTables the engine may keep open.
    ServiceManager& service;
    ReadyFile& ready_file;
    std::shared_ptr<const host::TlsKeys> keys;  ///< Null if security.mode is off.
};

/// Runs the node. Returns after a clean shutdown, or with the reason why the node cannot start.
Result<void> serve(const Process& process);

/// Reads the configured TLS credentials, and checks that other nodes would accept them from the node named `node`. May
/// be called on any thread.
Result<std::shared_ptr<const host::TlsKeys>> read_own_keys(const host::Config& config, const std::string& node,
                                                           host::KeyUse use = host::KeyUse::serve);

}  // namespace ashlar::server
