// Reads a key from a quorum, and then either answers the client or starts the write that had to read first.
#pragma once

#include "request/coordinator/plan/version_maker.h"
#include "request/coordinator/read/quorum_read.h"

namespace ashlar::request {

class ReadPhase {
public:
    ReadPhase(const AdmissionContext& context, Operations& ops, RequestLifecycle& lifecycle, LocalReplica& replica,
              Replies& replies, Touch& touch, Retries& retries, VersionMaker& versions, WritePhase& writes,
              Meter& meter)
        : context_(context),
          ops_(ops),
          lifecycle_(lifecycle),
          replicas_(context, ops, replica, meter),
          replies_(replies),
          touch_(touch),
          retries_(retries),
          versions_(versions),
          writes_(writes) {}

    void begin(const port::Turn& turn, Operation& op);
    /// Asks more replicas if the quorum needs them, and acts on the result once it is complete.
    void advance(const port::Turn& turn, Operation& op);
    void hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer);
    /// Counts a replica's response, unless none is expected from that replica.
    void count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer);
    /// Asks one more replica because another one is slow.
    void speculate(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Continues the read without a replica that has been silent for too long.
    void pass_by(const port::Turn& turn, Operation& op, ReplicaRequest& silent);

private:
    void complete(const port::Turn& turn, Operation& op, View entry, bool is_own);
    void confirm_context(const port::Turn& turn, Operation& op, const Reading* reading);

    const AdmissionContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    QuorumRead replicas_;
    Replies& replies_;
    Touch& touch_;
    Retries& retries_;
    VersionMaker& versions_;
    WritePhase& writes_;
    Reading reading_;
};

}  // namespace ashlar::request
