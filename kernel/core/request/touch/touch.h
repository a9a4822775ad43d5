// Performs a *touch*: a get that extends the TTL of the values that it finds.
//
// A touch writes the entry that was read again, with later expiry times and no new version. It therefore needs no dot
// and no lock, any node may coordinate it, and a write that has replaced a version still replaces it. The get succeeds
// in any case: with the new expiry times if the table's write quorum has stored them, and otherwise with the old ones.
//
// A read with ReadOptions::writes_back writes its entry in the same way, but unchanged, and fails if the write does.
//
// During the write, Touch takes the place of the operation's reply target, and turns the write's result into the get's.
#pragma once

#include "request/coordinator/write/write_phase.h"

namespace ashlar::request {

class Touch final : private ReplyTarget {
public:
    Touch(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, WritePhase& writes,
          Replies& replies, Meter& meter);

    /// Whether this is a read that may go on to write.
    static bool is_wanted(const Operation& op) { return op.touch.us != 0 || op.read_options.writes_back; }
    /// Begins to write what such a read has found. Returns false if nothing is to be written, and otherwise may have
    /// ended the operation.
    bool begin(const port::Turn& turn, Operation& op, const FoundEntry& found);

private:
    bool prepare_touch(const port::Turn& turn, Operation& op, const FoundEntry& found);
    Result<void> prepare_write_back(Operation& op, View entry);
    void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) override;
    void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) override;
    void answer(const port::Turn& turn, Operation& op, bool is_stored);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    WritePhase& writes_;
    Replies& replies_;
    Meter::Counter& touches_;
    Meter::Counter& missed_;
    Reading reading_;
};

}  // namespace ashlar::request
