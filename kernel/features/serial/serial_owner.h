// A replica of a serial table's keys. It responds to their leader unless it has promised a higher ballot.
//
// Anti-entropy also delivers entries, without checking ballots. Such a copy never counts as a vote. Event loop only.
#pragma once

#include "features/serial/serial_parts.h"
#include "request/replica/local_replica.h"
#include "request/replica/waits.h"

namespace ashlar::serial {

class SerialOwner final : private request::LocalReplica::Listener {
public:
    explicit SerialOwner(const SerialParts& parts)
        : parts_(parts), replica_(parts.engine, parts.works, parts.syncs, parts.hints, parts.memory, *this) {}

    void hear(const port::Turn& turn, NodeId from, const SerialRead& read);
    void hear(const port::Turn& turn, NodeId from, const SerialWrite& write);
    std::size_t waiting() const { return asked_.used(); }
    /// Rejects all further requests.
    void close() { closed_ = true; }

private:
    /// A request that waits for a worker thread or a sync.
    struct Asked {
        NodeId from;
        SerialVote vote;
        bool wants_sync = false;
        std::uint64_t digest = 0;
        Bytes entry;
        request::Waits waits;
        void clear() { *this = Asked{}; }
    };

    /// Checks a leader's request and returns its table. If it fails the check, sends the rejection and returns nullptr.
    tables::ServedTable* admit(const port::Turn& turn, wire::Ref ref, const kit::SerialBallot& ballot,
                               const EntryKey& key);
    void refuse(const port::Turn& turn, NodeId to, wire::Ref ref, const Error& error, std::uint64_t promised = 0);
    base::SlotId remember(const port::Turn& turn, NodeId from, wire::Ref ref);
    void read_done(const port::Turn& turn, base::SlotId name, const request::LocalReadResult& answer) override;
    void write_done(const port::Turn& turn, base::SlotId name, const request::LocalWriteResult& answer) override;

    SerialParts parts_;
    request::LocalReplica replica_;
    base::Slab<Asked> asked_;
    bool closed_ = false;
};

}  // namespace ashlar::serial
