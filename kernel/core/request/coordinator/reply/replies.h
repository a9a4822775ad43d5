// Builds replies and errors, each with a report of what the replicas achieved, and collects the results of batches.
//
// It also provides the reply targets of clients' requests. None of these functions ends the operation.
#pragma once

#include <vector>

#include "request/coordinator/forward/forwarder.h"
#include "request/coordinator/operation/operations.h"
#include "request/coordinator/reply/batch.h"

namespace ashlar::request {

class Replies {
public:
    Replies(const CoordinatorContext& context, Operations& ops, Forwarder& forwarder, Meter& meter)
        : context_(context), ops_(ops), forwarder_(forwarder), refusals_(meter.status_only("request_refusals")) {}

    ReplyTarget& client() { return client_; }
    /// Returns the reply target for the items of a batch, whose operations must have `batch` and `place` set.
    ReplyTarget& batch() { return batch_; }
    /// Returns the reply target for a write that another node has forwarded.
    ReplyTarget& origin() { return origin_; }

    /// Answers a read. `reading` is the decoded entry, or nullptr if the key has none.
    void send_found(const port::Turn& turn, const Operation& op, const Reading* reading);
    void send_written(const port::Turn& turn, const Operation& op);
    void send_not_stored(const port::Turn& turn, const Operation& op, const Reading* reading);
    /// Rejects a request that was not admitted.
    void refuse(const port::Turn& turn, port::Ticket ticket, const port::Rejection& why,
                const port::Timing* timing = nullptr);

    // A batch is answered once all_begun() has been called and every item has its result.
    base::SlotId begin_batch(const port::Turn& turn, const port::Table& table, const port::Request& request);
    /// Rejects an item that was not admitted.
    void refuse_item(base::SlotId batch, std::uint32_t place, const port::Rejection& why);
    void all_begun(const port::Turn& turn, base::SlotId batch, const port::Request& request);

private:
    struct ToClient final : ReplyTarget {
        explicit ToClient(Replies& owner) : replies(owner) {}
        void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) override;
        void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) override;
        Replies& replies;
    };
    struct ToBatch final : ReplyTarget {
        explicit ToBatch(Replies& owner) : replies(owner) {}
        void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) override;
        void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) override;
        Replies& replies;
    };
    struct ToOrigin final : ReplyTarget {
        explicit ToOrigin(Replies& owner) : replies(owner) {}
        void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) override;
        void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) override;
        Replies& replies;
    };

    /// Fills in the fields that all single-key calls share, and records the latency.
    void complete(const port::Turn& turn, const Operation& op, port::Reply& reply);
    bool retry_safe(const Operation& op) const;
    /// Counts the refusal, and returns its description.
    port::Failure refusal_of(const Operation& op, const port::Rejection& why);
    port::Failure failure_of(const Operation& op, const port::Rejection& why) const;
    port::Achieved achieved(const Operation& op) const;
    void write_context(const Operation& op, const Reading* reading);
    void add_to_batch(const Operation& op, const port::ReplyItem& item);
    void count_answer(const port::Turn& turn, const Operation& op);
    void send_batch(const port::Turn& turn, base::SlotId id);

    const CoordinatorContext& context_;
    Operations& ops_;
    Forwarder& forwarder_;
    Meter::Counter& refusals_;
    ToClient client_{*this};
    ToBatch batch_{*this};
    ToOrigin origin_{*this};
    base::Slab<Batch> batches_;
    std::vector<port::ReplyVersion> values_;
    Bytes reply_context_;
};

}  // namespace ashlar::request
