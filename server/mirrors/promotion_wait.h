// Postpones the response to the promotion of a serial table until new request IDs can be used with all of its keys.
//
// A mirror dates its copies ahead by kit::mirror_lead, and until then a copied key cannot tell a new request from the
// retry of one that the copy reflects. The wait applies to every request that opens a mirror target to clients. Use the
// class only on the event loop.
#pragma once

#include <map>

#include "node/interfaces.h"
#include "request/admin/setting_changes.h"

namespace ashlar::server {

class PromotionWait final : public node::Module {
public:
    PromotionWait(const node::Metadata& metadata, request::SettingChanges& settings);

    /// Whether a mirror's last copies to this table may still be dated in the future.
    bool is_pending(TableId table, Instant now) const;

    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override { return postponed_.empty() ? port::never : postponed_.begin()->first; }
    void close(const port::Turn& turn) override;

private:
    void postpone(const port::Turn& turn, Instant agreed_at, Instant deadline, Then respond);

    const tables::Catalogue& catalogue_;
    std::map<TableId, Instant> pending_until_;
    std::multimap<Instant, Then> postponed_;  ///< The key is the time at which to respond.
    bool is_closed_ = false;
};

}  // namespace ashlar::server
