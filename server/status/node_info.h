// Collects the information that the admin API, the console and monitoring report about a running node. Use it only on
// the event loop.
#pragma once

#include <memory>
#include <string>

#include "host/log/console_log.h"
#include "host/metrics/metrics.h"
#include "host/runtime/peer_transports.h"
#include "host/security/port_security.h"
#include "host/startup/setup.h"
#include "node/node.h"
#include "server/modules/operator_modules.h"
#include "server/status/admin_info.h"
#include "server/tokens/token_authenticator.h"

namespace ashlar::server {

/// The objects from which the status is collected. They must outlive the handlers, but the node may be created later.
struct NodeInfo {
    const host::Setup& setup;
    const ledger::Ledger& ledger;
    const std::unique_ptr<node::Node>& node;
    std::optional<OperatorModules>& modules;
    const host::Metrics& meter;
    const host::PeerTransports& transports;
    host::EventSink& clock;
    Instant started;
    const host::SyncTimes& syncs;
    const host::PortSecurity& security;
    const host::ConsoleLog& log;
    std::optional<TokenAuthenticator>& tokens;
};

AdminInfo admin_info(const NodeInfo& at);
/// Returns the first line of `ashlar status`, followed by the node's current problem if it has one.
std::string health_line(const NodeInfo& at);

}  // namespace ashlar::server
