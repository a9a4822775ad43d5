// Serial tables: connects these components, and passes each event to the one that handles it. Event loop only.
//
//   SerialRouter    sends a client's request to the leader of its key
//   SerialLeader    orders the requests for a key, and has a majority store the result
//   SerialOwner     responds to leaders as a replica
//   SerialPromises  remembers the ballots that this node has promised
//
// docs/internals/protocols.md explains the protocol.
#pragma once

#include "features/serial/serial_owner.h"
#include "features/serial/serial_router.h"
#include "node/internals.h"

namespace ashlar::serial {

class SerialTables final : public node::Module {
public:
    SerialTables(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                 const node::Storage& storage, const node::ProtocolParts& protocol);

    request::TableProtocol& protocol() { return router_; }

    wire::MessageTypes messages() const override {
        return wire::types_of<SerialRequest, SerialResponse, SerialRead, SerialWrite, SerialVote>();
    }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId peer) override { leader_.lost(turn, peer); }
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    std::string problem() const override { return promises_.problem(); }
    /// Rejects further requests and proposes no more epochs. The rounds in progress continue.
    void close(const port::Turn& turn) override;

private:
    SilentNodes silent_;
    RecordHistory history_;
    SerialPromises promises_;
    const SerialParts parts_;
    SerialOwner owner_{parts_};
    SerialLeader leader_;
    SerialRouter router_;
    bool is_closed_ = false;
};

}  // namespace ashlar::serial
