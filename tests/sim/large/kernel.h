// One node of a large cluster as the daemon assembles it at its first start: the kernel with its default limits, the
// operator modules, the plugins, and a disk in memory that never fails.
#pragma once

#include <memory>
#include <optional>

#include "faulty_disk.h"
#include "large/options.h"
#include "node/entry_joiner.h"
#include "node/node.h"
#include "plain_host.h"
#include "rack.h"
#include "server/modules/operator_modules.h"
#include "sub_disk.h"

namespace ashlar::sim::large {

class Kernel {
public:
    /// Starts the node at this port of the Switch. The first Options::nodes ports form the ring, and others join later.
    static Result<std::unique_ptr<Kernel>> start(const Options& options, std::uint32_t port, Log& log);

    node::Node& node() { return *node_; }
    server::OperatorModules& modules() { return *modules_; }
    Meter& meter() { return host_.meter(); }
    const ledger::Agreed& metadata() const { return ledger_->state().agreed; }
    wire::Sender sender() const { return {ledger_->state().node, ledger_->state().known_life()}; }

    explicit Kernel(std::uint64_t seed);

private:
    Result<void> make_plugins(const Options& options);
    Result<void> make_node(const Options& options, std::uint32_t port, Log& log);

    // Data members are destroyed in reverse order, so each may refer to those declared before it.
    FaultyDisk disk_;
    SubDisk ledger_disk_{disk_, "node"};
    SubDisk engine_disk_{disk_, "engine"};
    const node::EntryJoiner no_joiner_{{}};
    PlainHost host_;
    Made<Partitioner> partitioner_;
    Made<Replicator> replicator_;
    Made<FailureDetector> detector_;
    Made<ConflictResolver> resolver_;
    std::optional<node::EntryJoiner> joiner_;
    std::optional<PlainHost> engine_host_;
    Made<StorageEngine> engine_;
    std::unique_ptr<ledger::Ledger> ledger_;
    std::optional<node::Node> node_;
    std::optional<server::OperatorModules> modules_;
};

std::string node_name(std::uint32_t port);

}  // namespace ashlar::sim::large
