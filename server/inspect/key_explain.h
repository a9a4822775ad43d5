// Implements `ashlar key explain`. It asks all members for their entry of a key and for their hints of that key, and
// compares the responses.
//
// The module changes nothing: it makes no read repair, stores no hints and reports nothing to the failure detector. Any
// node can run it. Nodes with a different ring epoch respond too, since that difference may be the problem, and nodes
// that cannot be reached or do not respond are listed as such. The class implements both the asking and the responding
// side, and bounds the number and duration of the queries. Use it only on the event loop.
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
    /// Fails the queries in progress, and rejects all new ones.
    void close(const port::Turn& turn) override;

private:
    struct Question {
        std::uint64_t ref = 0;
        port::Ticket ticket;
        Bytes key;
        Instant deadline;
        Explanation explanation;
        std::vector<Bytes> entries;  ///< For each replica, the entry that it holds.
        std::vector<bool> waits;     ///< For each replica, whether its response is still awaited.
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
    std::size_t serving_ = 0;  ///< The number of requests from other nodes that wait for a worker thread.
    bool closed_ = false;
};

}  // namespace ashlar::server
