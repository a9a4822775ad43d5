// Changes a table's mirror status when a client stores or removes a mirror's progress record for that table. The write
// of the record is held back until the cluster metadata has been changed.
//
// Storing a record marks the table as a mirror target, so that a mirror needs neither the admin port nor an admin
// permission. Removing a record promotes the table, which opens it to ordinary writes. This keeps the failover
// procedure of version 0.11.0 working, which consists of removing the record. Both changes require the write permission
// on the table.
//
// After a serial table has been promoted, a removal also waits until the mirror's last copies are no longer dated in
// the future (kit::mirror_lead), so that new request IDs work once it has returned. Use the class only on the event
// loop.
#pragma once

#include <map>
#include <vector>

#include "node/interfaces.h"
#include "request/admin/setting_changes.h"

namespace ashlar::server {

class RecordWrites final : public node::Module, private request::MirrorRecordWrites {
public:
    RecordWrites(const node::Metadata& metadata, request::ClientCalls& calls, request::SettingChanges& settings);

    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override { return ready_.empty() ? port::never : ready_.begin()->first; }
    void close(const port::Turn& turn) override;

private:
    /// A deferred write. The views in `request` no longer point to valid memory, so the other members hold copies of
    /// the bytes.
    struct Held {
        explicit Held(const port::Request& original)
            : request(original), key(original.item.key), value(original.item.value), context(original.item.context) {}

        port::Request request;
        Bytes key, value, context;
    };
    /// A table, and whether it is to be promoted (true) or made a mirror target (false).
    using Change = std::pair<TableId, bool>;

    bool defers(const port::Turn& turn, const port::Request& request) override;
    void propose(const port::Turn& turn, const port::Request& request, const port::Table& target, bool promotes);
    void resume_writes(const port::Turn& turn, Change change, const Result<void>& outcome);
    void resume_at(const port::Turn& turn, Instant time, Held held);

    tables::Catalogue& catalogue_;
    const access::Guard& guard_;
    request::ClientCalls& calls_;
    request::SettingChanges& settings_;
    std::map<Change, std::vector<Held>> held_;
    std::multimap<Instant, Held> ready_;  ///< The key is the time at which the write resumes.
    /// For each serial table that has just been promoted, when the last copies will no longer be dated in the future.
    std::map<TableId, Instant> copies_ahead_until_;
    /// After a failure to make a table a mirror target, no further attempt is made until this time.
    Instant protects_from_{0};
    bool is_resuming_ = false;
};

}  // namespace ashlar::server
