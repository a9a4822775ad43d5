// Runs a node on this machine: its engine, its event loop, the transports to other nodes and the port for clients.
//
// This is a complete store without `server/`. Call bind(), start() and serve() in this order on the main thread, and
// then run the event loop. start() attaches the modules of kernel/features; attach any others before serve().
#pragma once

#include "features/feed/log_files.h"
#include "host/api/client_handler.h"
#include "host/api/listener.h"
#include "host/files/data_directory.h"
#include "host/runtime/node_access.h"
#include "host/runtime/peer_transports.h"
#include "host/startup/plugin_set.h"

namespace ashlar::host {

class NodeHost {
public:
    struct Start {
        WallTime written{0};  ///< When the data directory was last written before this start.
        /// Called with a description of what the startup is waiting for.
        std::function<void(std::string)> progress = [](const std::string&) {};
        /// Returns the HTTP address to advertise, given the advertised client address.
        std::function<std::string(const std::string&)> http_at = [](const std::string&) { return std::string(); };
        std::string admin_at = {};  ///< Where the admin port is bound, if there is one.
    };

    /// All arguments must outlive the host.
    NodeHost(Setup& setup, PluginSet& plugins, DataDirectory& directory, ledger::Ledger& ledger, Reactor& reactor,
             PortSecurity& security, ConsoleLog& log, Meter& meter, Random& random);

    /// Binds the ports, so that a port in use prevents the start before any data changes. `answered` is called at the
    /// end of each turn in which requests were answered, before they are added to the metrics.
    Result<void> bind(std::function<void(Instant)> answered = [](Instant) {});
    /// Establishes the node's identity, opens the engine and creates the node.
    Result<void> start(const Start& start);
    Result<void> serve();
    void stop_accepting() { clients_.stop_accepting(); }
    /// Applies a new security mode or new certificates to the open connections.
    void security_changed();
    /// Applies the limits of a reloaded configuration.
    void limits_changed();

    /// Null before start().
    const std::unique_ptr<node::Node>& node() const { return node_; }
    /// The node's name. It does not change after start(), so any thread may read it.
    const std::string& name() const { return self_.name; }
    const std::string& clients_at() const { return clients_at_; }
    NodeLoop& loop() { return loop_; }
    PendingCalls& calls() { return calls_; }
    /// The budget limits.buffer_bytes, which all ports for applications share.
    BufferBudget& buffers() { return budget_; }
    const PeerTransports& transports() const { return transports_; }

private:
    Result<void> find_identity(const Start& start);
    Result<void> open_engine();
    Result<void> make_node(const Start& start);
    ClientInfo client_info() const;

    Setup& setup_;
    const Config& config_ = setup_.config;
    PluginSet& plugins_;
    DataDirectory& directory_;
    ledger::Ledger& ledger_;
    Reactor& reactor_;
    PortSecurity& security_;
    ConsoleLog& log_;
    Meter& meter_;
    Random& random_;
    std::string clients_at_;
    node::Identity self_;

    // The order of the following members matters. They are destroyed in reverse order, and those that act at the end of
    // a turn do so in the order in which they were constructed.

    /// Declared first, so that it outlives handler_, which adds calls, and loop_, which answers them.
    PendingCalls calls_;
    repair::TreeFile trees_{*directory_.own};
    feed::LogFiles feed_files_{*directory_.own};
    node::WatermarkFiles watermarks_{*directory_.own, *directory_.engine};
    /// How much of the previous run's writes the engine still has.
    node::EngineKeeps engine_kept_ = node::EngineKeeps::nothing;
    /// Declared before the loop, whose worker threads must end before the node destroys their work.
    std::unique_ptr<node::Node> node_;
    /// Declared before the listener and the transports, so that the node has produced the replies and messages of a
    /// turn by the time that they flush their output.
    NodeLoop loop_{reactor_,
                   ReplyWriter(calls_),
                   {static_cast<std::uint32_t>(config_.section("threads").integer("read")),
                    static_cast<std::uint32_t>(config_.section("threads").integer("background_read"))}};
    /// Declared before the transports, so that revocations are in force before they accept a node.
    NodeAccess access_{reactor_, security_, ledger_, config_, log_};
    PeerTransports transports_{{reactor_, loop_, random_, meter_, log_}, setup_, security_};
    /// The handler and the budget outlive the listener, which closes its connections when it is destroyed.
    ClientHandler handler_{calls_, loop_, client_info(), deadline_rules(config_)};
    BufferBudget budget_{static_cast<std::size_t>(config_.section("limits").integer("buffer_bytes"))};
    Listener clients_{{reactor_, handler_, budget_, meter_, log_, &security_}, "clients", client_limits(config_)};
};

}  // namespace ashlar::host
