// What clients are told: replies and refusals, each with what the replicas achieved, and the answers of batches.
//
// A write that another node passed on is answered to that node. None of these functions ends the request. Loop only.
#pragma once

#include <vector>

#include "request/coordinator/batch.h"
#include "request/coordinator/forwarder.h"
#include "request/coordinator/operations.h"
#include "request/coordinator/quorum_write.h"

namespace ashlar::request {

class Replies {
public:
    Replies(const AdmissionContext& context, Operations& ops, const QuorumWrite& writes, Forwarder& forwarder,
            Meter& meter)
        : context_(context),
          ops_(ops),
          writes_(writes),
          forwarder_(forwarder),
          refusals_(meter.status_only("request_refusals")) {}

    /// `reading`: what is stored; nullptr: nothing.
    void send_found(const port::Turn& turn, const Operation& op, const Reading* reading);
    void send_written(const port::Turn& turn, const Operation& op);
    void send_not_stored(const port::Turn& turn, const Operation& op, const Reading* reading);
    /// Adds what is the same for every call.
    void send(const port::Turn& turn, const Operation& op, port::Reply& reply);
    void refuse(const port::Turn& turn, const Operation& op, const Error& error);
    /// A request that was never begun.
    void refuse(const port::Turn& turn, port::Ticket ticket, const Error& error);

    // A batch ends when all its items have begun and each has its answer.
    base::SlotId begin_batch(const port::Request& request);
    /// An item that was never begun.
    void refuse_item(base::SlotId batch, std::uint32_t place, const Error& error);
    void all_begun(const port::Turn& turn, base::SlotId batch) { count_answer(turn, batch); }

private:
    bool retry_safe(const Operation& op) const;
    port::Failure failure_of(const Operation& op, const Error& error) const;
    port::Achieved achieved(const Operation& op) const;
    void write_context(const Operation& op, const Reading* reading);
    void add_to_batch(const Operation& op, const port::ReplyItem& item);
    void count_answer(const port::Turn& turn, base::SlotId batch);

    const AdmissionContext& context_;
    Operations& ops_;
    const QuorumWrite& writes_;
    Forwarder& forwarder_;
    Meter::Counter& refusals_;
    base::Slab<Batch> batches_;
    // Memory that every answer uses again.
    std::vector<port::ReplyVersion> values_;
    Bytes reply_context_;
};

}  // namespace ashlar::request
