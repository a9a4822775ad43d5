// Fetches all entries of some ranges from a peer, page by page, and merges them into the engine.
//
// Every entry is checked, and must lie in a requested range. If the engine has no room at the moment, the page is tried
// again. The entries are durable only after the next sync. Event loop only.
#pragma once

#include "kit/bytes.h"
#include "repair/session/entry_scan.h"
#include "repair/session/round_state.h"

namespace ashlar::repair {

/// Hashes of the entries that a peer holds, by token and key.
using Seen = std::map<std::pair<Token, Bytes>, std::uint64_t>;

class FetchEntries : public PeerStep, public std::enable_shared_from_this<FetchEntries> {
public:
    /// If `seen` is given, it receives the hashes of the fetched entries, and must stay valid until `done` is called.
    FetchEntries(const PeerStep& parent, std::vector<TokenRange> pieces, Seen* seen, Done done,
                 wire::KeySlices only = {})
        : PeerStep(parent, std::move(done)), pieces_(std::move(pieces)), seen_(seen), only_(std::move(only)) {}

    void go_on(const port::Turn& turn);

private:
    std::vector<TokenRange> next_pieces() const;
    void heard(const port::Turn& turn, const wire::FetchResponse& answer, const TokenRange& asked);
    Result<void> check(const port::Turn& turn, const wire::FetchResponse& answer) const;
    void pass_over(Token token);
    void join_in(const port::Turn& turn, std::vector<Line> lines, Duration pause, unsigned tries);
    void note(const std::vector<Line>& lines);

    std::vector<TokenRange> pieces_;  ///< All requested ranges.
    std::size_t first_ = 0;           ///< The index of the first range that is not complete.
    PageEnd after_;
    Seen* seen_;
    wire::KeySlices only_;  ///< Restricts the transfer to these hash slices of the keys (key_slices.h).
};

}  // namespace ashlar::repair
