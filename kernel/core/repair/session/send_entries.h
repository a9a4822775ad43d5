// Sends a peer all entries of some ranges, page by page. The peer acknowledges each page once it is synced. Event loop
// only.
#pragma once

#include "repair/session/fetch_entries.h"

namespace ashlar::repair {

class SendEntries : public PeerStep, public std::enable_shared_from_this<SendEntries> {
public:
    /// Skips entries that the peer is known to hold in the same form (`seen`, if given).
    SendEntries(const PeerStep& parent, std::vector<TokenRange> pieces, const Seen* seen, Done done,
                wire::KeySlices only = {})
        : PeerStep(parent, std::move(done)), pieces_(std::move(pieces)), seen_(seen), only_(std::move(only)) {}

    /// Without `seen`, the transfer ends early if the peer turns out to fetch the ranges itself (Task::spared).
    void go_on(const port::Turn& turn);

private:
    void scanned(const port::Turn& turn, EntryScan& scan);
    void taken(const port::Turn& turn, const wire::EntriesAck& answer, std::size_t entries, std::size_t bytes);

    std::vector<TokenRange> pieces_;
    PageEnd after_;
    bool last_page_ = false;
    const Seen* seen_;
    wire::KeySlices only_;  ///< Restricts the transfer to these hash slices of the keys (key_slices.h).
};

}  // namespace ashlar::repair
