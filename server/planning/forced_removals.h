// Remembers which of the autoscaler's machines have had their nodes force-removed, because such a machine may still
// exist and hold the last copy of some writes. Every member keeps its own list in a file, so that an autoscaler learns
// of a removal however long ago it happened. Event loop only.
#pragma once

#include <map>
#include <set>
#include <string>

#include "balance/node_names.h"
#include "node/interfaces.h"

namespace ashlar::server {

/// Returns the names by which an autoscaler knows the machines of all members that have not been force-removed.
std::set<std::string> member_machines(const ledger::Agreed& agreed, const balance::NodeNames& names);

class ForcedRemovals final : public node::Module {
public:
    /// The time of each removal, by machine name.
    using List = std::map<std::string, WallTime>;

    /// Reads the list from the data directory `files`, which blocks. If `files` is null, the list is not stored.
    ForcedRemovals(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                   Disk* files);

    /// A name stays in the list until a member has it again.
    const List& list() const { return list_; }

    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override { return is_storing_ ? port::never : store_at_; }

private:
    void follow(const ledger::Agreed& agreed, WallTime now);

    Log& log_;
    port::Works& works_;
    const ledger::Changes& changes_;
    balance::NodeNames names_;
    Disk* files_;
    List list_;
    Instant store_at_ = port::never;
    bool has_started_ = false;
    bool is_storing_ = false;
    bool has_failed_ = false;  ///< The last attempt to store the list failed, which has been logged.
};

}  // namespace ashlar::server
