// Remembers which of the autoscaler's machines have had a node force-removed, because such a machine may still exist
// and hold the last copy of some writes. Every member keeps the names in a file and sends them to the other members
// in turn, so that they outlast restarts and the members that saw the removal. Event loop only.
#pragma once

#include <set>
#include <string>

#include "balance/node_names.h"
#include "node/interfaces.h"
#include "server/planning/messages.h"

namespace ashlar::server {

/// Returns the name by which an autoscaler knows a member's machine.
std::string machine_or_node_name(const ledger::Agreed& agreed, const balance::NodeNames& names, NodeId node);

class ForcedRemovals final : public node::Module {
public:
    /// Reads the names from the data directory `files`, which blocks. If `files` is null, they are not stored.
    ForcedRemovals(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                   Disk* files);

    /// A name is never dropped, because no event in the cluster proves that the machine's disks are gone.
    const std::set<std::string>& machines() const { return machines_; }

    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    wire::MessageTypes messages() const override { return wire::types_of<ForceRemovedMachines>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;

private:
    void add(const std::string& machine);
    void send(const port::Turn& turn, NodeId to) const;
    void store(const port::Turn& turn);

    Log& log_;
    port::Works& works_;
    const ledger::Changes& changes_;
    node::Peers peers_;
    balance::NodeNames names_;
    Disk* files_;
    std::set<std::string> machines_;
    Instant send_at_{0};
    std::size_t sends_ = 0;
    Instant store_at_ = port::never;
    bool is_storing_ = false;
    bool has_failed_ = false;  ///< The last attempt to store the names failed, which has been logged.
};

}  // namespace ashlar::server
