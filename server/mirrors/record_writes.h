// Changes a table's mirror status when a client stores or removes a mirror's progress record for that table. The write
// of the record is held back until the cluster metadata has been changed.
//
// Storing a record marks the table as a mirror target, so that a mirror needs neither the admin port nor an admin
// permission. Removing a record promotes the table, which opens it to ordinary writes. This keeps the failover
// procedure of version 0.11.0 working, which consists of removing the record. Both changes require the write permission
// on the table. Use the class only on the event loop.
#pragma once

#include <map>
#include <vector>

#include "node/interfaces.h"
#include "request/admin/setting_changes.h"
#include "server/mirrors/promotion_wait.h"

namespace ashlar::server {

class RecordWrites final : public node::Module, private request::MirrorRecordWrites {
public:
    RecordWrites(const node::Metadata& metadata, request::ClientCalls& calls, request::SettingChanges& settings,
                 const PromotionWait& promotions);

    void pump(const port::Turn& turn) override;
    Instant due() const override { return ready_.empty() ? port::never : Instant{0}; }
    void close(const port::Turn& turn) override;

private:
    /// A deferred write. The views in `request` no longer point to valid memory, so the other members hold copies of
    /// the bytes.
    struct Held {
        port::Request request;
        Bytes key, value, context;
    };
    /// A table, and whether it is to be promoted (true) or made a mirror target (false).
    using Change = std::pair<TableId, bool>;

    bool defers(const port::Turn& turn, const port::Request& request) override;
    void propose(const port::Turn& turn, const port::Request& request, const port::Table& target, bool promotes);
    void resume_writes(const port::Turn& turn, Change change, const Result<void>& outcome);

    tables::Catalogue& catalogue_;
    const access::Guard& guard_;
    request::ClientCalls& calls_;
    request::SettingChanges& settings_;
    const PromotionWait& promotions_;
    std::map<Change, std::vector<Held>> held_;
    std::vector<Held> ready_;
    /// After a failure to make a table a mirror target, no further attempt is made until this time.
    Instant protects_from_{0};
    bool is_resuming_ = false;
};

}  // namespace ashlar::server
