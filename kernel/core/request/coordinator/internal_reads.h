// The interface through which a module reads keys from a strict quorum. Event loop only.
//
// Such a read does not come from a client. No permission is checked, and it appears neither in the slow log nor in the
// latencies that pace background work.
#pragma once

#include "request/coordinator/operation/reply_target.h"
#include "tables/catalogue.h"

namespace ashlar::request {

/// Receives the results of internal reads, possibly before the call that asked for them has returned. It must not begin
/// another read from within found(), listed() or failed().
class ReadListener : public ReplyTarget {
public:
    virtual void found(port::Ticket ticket, const port::ReplyItem& item) = 0;
    virtual void failed(port::Ticket ticket, const Error& error) = 0;

protected:
    ~ReadListener() = default;

private:
    void reply(const port::Turn& turn, const Operation& op, port::Reply& reply) final;
    void refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) final;
};

struct InternalRead {
    ReadListener& listener;
    port::Ticket ticket;  ///< The listener receives this value with the result.
    tables::ServedTable& table;
    Level level;
    Instant deadline;
    ReadOptions options;
};

class InternalReads {
public:
    virtual void read_key(const port::Turn& turn, const InternalRead& read, View key) = 0;
    /// Lists the keys after `from`. This implies ReadOptions::lists_keys.
    virtual void list_keys(const port::Turn& turn, InternalRead read, const ScanPlace& from, std::uint32_t limit) = 0;

protected:
    ~InternalReads() = default;
};

}  // namespace ashlar::request
