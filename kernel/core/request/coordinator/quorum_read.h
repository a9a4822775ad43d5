// Asks replicas for what they hold of a key, counts their answers and joins them. Read repair, too.
//
// None of its functions ends the request: the coordinator does, by what advance() says. Loop only.
#pragma once

#include <optional>

#include "ashlar/host.h"
#include "request/coordinator/operations.h"
#include "request/replica/local_replica.h"

namespace ashlar::request {

class QuorumRead {
public:
    QuorumRead(const AdmissionContext& context, Operations& ops, LocalReplica& replica, Meter& meter)
        : context_(context),
          ops_(ops),
          replica_(replica),
          repairs_(meter.metric("ashlar_read_repairs_total",
                                "Entries sent by read repair to replicas that returned stale data.",
                                "request_read_repairs")) {}

    /// The entry that this node holds in memory, if that is all there is to read: one answer is enough, and its own
    /// counts. Valid until the next call.
    std::optional<View> read_alone(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    /// Chooses whom to ask. The table must exist.
    void begin(Operation& op, tables::ServedTable& table);
    /// Asks as many candidates as the level needs. Gives the joined entry once enough have answered, valid until the
    /// next call; nothing while answers are waited for. Fails when there cannot be enough.
    Result<std::optional<View>> advance(const port::Turn& turn, Operation& op);
    /// Asks one replica. Gives its answer if there is one at once.
    std::optional<LocalReadResult> ask(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// An answer that came later. True: it was counted, and advance() says where the request stands now.
    Result<bool> take(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer);
    /// To the candidates of a sloppy read; false: there is none.
    bool add_stand_in(Operation& op, const tables::Target& absent);
    /// Sends the joined entry to every owner that answered with less.
    void repair_replicas(const port::Turn& turn, Operation& op, View entry, bool shows_value);

private:
    void count(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer);
    /// `hash`: of the answer's entry, as count() has noted it; 0: not known.
    Result<void> keep(Operation& op, const tables::ServedTable& table, const LocalReadResult& answer,
                      std::uint64_t hash);

    const AdmissionContext& context_;
    Operations& ops_;
    LocalReplica& replica_;
    Meter::Counter& repairs_;
};

}  // namespace ashlar::request
