// Performs a *touch*: a get that extends the TTL of the values that it finds.
//
// A touch writes the entry that was read again, with later expiry times and no new version. It therefore needs no dot
// and no lock, any node may coordinate it, and a write that has replaced a version still replaces it. The get succeeds
// in any case: with the new expiry times if the table's write quorum has stored them, and otherwise with the old ones.
//
// A read with ReadOptions::writes_back writes its entry in the same way, but unchanged, and fails if the write does.
#pragma once

#include "request/coordinator/reply/replies.h"
#include "request/versions/common_protocol.h"

namespace ashlar::request {

class Touch {
public:
    Touch(const AdmissionContext& context, CommonProtocol& protocol, Replies& replies, Meter& meter);

    /// Turns a get that has read `entry` into a write of `op.value`. Returns false if nothing is to be written.
    bool prepare(const port::Turn& turn, Operation& op, View entry, const Reading& reading);
    /// Turns a read into a write that sends `entry` back to the replicas unchanged (ReadOptions::writes_back).
    Result<void> prepare_write_back(const port::Turn& turn, Operation& op, View entry);
    /// Answers the get once its write has succeeded or failed.
    void reply(const port::Turn& turn, Operation& op, bool is_stored);

private:
    const AdmissionContext& context_;
    CommonProtocol& protocol_;
    Replies& replies_;
    Meter::Counter& touches_;
    Meter::Counter& missed_;
    Reading reading_;
};

}  // namespace ashlar::request
