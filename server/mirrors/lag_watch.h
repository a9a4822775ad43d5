// Reports how far mirrored tables lag behind their source clusters. A mirror stores its progress as records in this
// cluster, and this module reads them, so that the lag is available as a metric even when the mirror has died.
//
// Only the first few members that are not down do this, because listing the records involves every node. A record that
// cannot be read keeps its last state, so its lag grows. Use the class only on the event loop.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "node/interfaces.h"
#include "server/mirrors/table_lag.h"

namespace ashlar::server {

class LagWatch final : public node::Module, private request::ReadListener {
public:
    LagWatch(const node::Metadata& metadata, const node::Peers& peers, request::InternalReads& reads);

    /// Returns the lag of each table that is a mirror target or has a mirror's record. The list is empty if this node
    /// is not one of those that report lag.
    std::vector<TableLag> lags(const Now& now) const;

    void pump(const port::Turn& turn) override;
    Instant due() const override;

private:
    struct Record {
        Bytes context;
        ShareProgress progress;
    };

    bool is_reporter() const;
    void read_next(const port::Turn& turn, tables::ServedTable& table);
    void end_round();
    void found(port::Ticket ticket, const port::ReplyItem& item) override;
    void listed(port::Ticket ticket, std::span<const request::ScanPlace> keys,
                std::optional<request::ScanPlace> next) override;
    void failed(port::Ticket ticket, const Error& error) override;

    tables::Catalogue& catalogue_;
    const access::Guard& guard_;
    const member::Members& members_;
    request::InternalReads& reads_;
    Epoch followed_;
    bool has_mirrors_ = false;
    Instant pumped_{0};
    Instant next_round_{0};
    std::map<Bytes, Record, std::less<>> records_;
    bool has_read_ = false;  ///< Whether the records have been read once, so that a missing one really is absent.

    // Each round lists the records' keys and then reads the records, one request at a time.
    bool is_in_round_ = false, is_waiting_ = false;
    std::optional<request::ScanPlace> unlisted_;
    std::set<Bytes> unread_;
    Bytes reading_;
};

}  // namespace ashlar::server
