// Explains one key to an operator: asks all members what they hold of it and which hints they have for its owners, and
// compares the responses.
//
// Read-only: it repairs nothing, stores no hints, and tells the failure detector nothing. Works on any node. Nodes at
// other epochs respond as well, since that may be the problem. Nodes that cannot be reached or do not respond are
// listed as such. Contains both sides, asking and responding. The number of questions and their time are bounded. Loop
// only.
#pragma once

#include <list>
#include <vector>

#include "node/interfaces.h"
#include "server/inspect/calls.h"
#include "server/inspect/messages.h"

namespace ashlar::server {

class KeyExplain final : public node::Module {
public:
    KeyExplain(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
               const node::Storage& storage)
        : catalogue_(metadata.catalogue),
          partitioner_(metadata.partitioner),
          engine_(storage.engine),
          works_(environment.works),
          peers_(peers) {}

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    wire::MessageTypes messages() const override { return wire::types_of<ExplainRequest, ExplainResponse>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId peer) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    /// Refuses the open questions, and all new ones.
    void close(const port::Turn& turn) override;

private:
    struct Question {
        std::uint64_t ref = 0;
        port::Ticket ticket;
        Bytes key;
        Instant deadline;
        Explanation explanation;
        std::vector<Bytes> entries;  ///< by replica: the entry it holds
        std::vector<bool> waits;     ///< by replica: no response yet
    };
    using Said = ExplainedReplica::Said;

    void explain(const port::Turn& turn, const port::AdminRequest& request, const ExplainKey& call);
    void hear_request(const port::Turn& turn, NodeId from, const ExplainRequest& ask);
    void hear_response(const port::Turn& turn, NodeId from, const ExplainResponse& answer);
    void list_replicas(const Walk& walk, Question& question) const;
    void ask_all(const port::Turn& turn, Question& question);
    void look_here(const port::Turn& turn, const Question& question, std::size_t place);
    void record_response(std::uint64_t ref, NodeId from, const ExplainResponse& answer);
    void answer_finished(const port::Turn& turn);
    void conclude(const port::Turn& turn, Question& question);
    void compare(const ConflictResolver& resolver, WallTime now, Question& question);
    Result<ExplainedEntry> open(const ConflictResolver& resolver, View entry, WallTime now) const;

    tables::Catalogue& catalogue_;
    const Partitioner& partitioner_;
    StorageEngine& engine_;
    port::Works& works_;
    const node::Peers peers_;
    std::list<Question> questions_;
    std::uint64_t refs_ = 0;
    std::size_t serving_ = 0;  ///< requests of other nodes that wait for a worker thread
    bool closed_ = false;
};

}  // namespace ashlar::server
