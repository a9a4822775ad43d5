// Compares ranges of a partition with one peer, and exchanges what differs in both directions.
//
// Ranges that differ are split along this node's Merkle tree until each holds few keys. They are then compared token by
// token, and a token with many keys by subsets (key_exchange.h). If one side holds nothing in a range, the other sends
// all of it. This node also fetches all of a range that it is missing if it has less than half of the keys there, and
// then compares that range again.
//
// Two nodes never hash a range at the same moment, so writes in flight make ranges differ that need no repair. Before a
// bucket is scanned, its hashes are therefore compared again, which costs no read. The exchange ends at the first
// failure, and keeps the entries transferred until then. Event loop only.
#pragma once

#include "base/token_ranges.h"
#include "repair/hash_tree/difference.h"
#include "repair/session/send_entries.h"

namespace ashlar::repair {

/// A range in which this node and the peer hold different entries.
struct DifferingPiece {
    TokenRange tokens;
    std::uint64_t mine = 0;  ///< The number of keys on this node.
    std::uint64_t theirs = 0;
    unsigned rechecks = 0;  ///< How often the hashes of this same range have been compared again.
};

/// The ranges whose hashes differ. Fails if the peer has not returned one hash for each range.
Result<std::vector<DifferingPiece>> differing(const std::vector<TokenRange>& pieces, const HashReport& mine,
                                              const wire::HashResponse& theirs);

wire::HashRequest hash_request(const Task& task, std::vector<TokenRange> pieces);
/// Extracts a peer's response to a hash request from `message`, which is nullptr after a timeout. Fails if the
/// comparison cannot continue.
Result<const wire::HashResponse*> hashes_in(Instant now, RoundTools& tools, Task& task, NodeId peer,
                                            const wire::Message* message);

class PeerExchange : public PeerStep, public std::enable_shared_from_this<PeerExchange> {
public:
    PeerExchange(RoundTools& tools, std::shared_ptr<Task> task, NodeId peer, Done done)
        : PeerStep(tools, std::move(task), peer, std::move(done)) {}

    /// Starts the exchange. The ranges in `known` are known to differ, and those in `unknown` must be compared first.
    void begin(const port::Turn& turn, std::vector<DifferingPiece> known, std::vector<TokenRange> unknown);

private:
    using OnHashes = std::function<void(const port::Turn&, const HashReport&, const wire::HashResponse&)>;
    void next(const port::Turn& turn);
    /// Returns a callback that continues the exchange after a step, or ends it if the step has failed.
    Done then_next();
    /// What is done next about a range that differs.
    enum class Remedy : std::uint8_t {
        fetch,    ///< This node fetches all of it.
        give,     ///< This node sends all of it.
        spare,    ///< The peer is left to fetch it.
        collect,  ///< The peer is left to fetch it, but this node needs the few entries that the peer has.
        recheck,  ///< Its hashes are compared again.
        descend,  ///< Its parts or its tokens are compared.
    };
    Remedy remedy_for(const DifferingPiece& piece) const;
    std::vector<DifferingPiece> with_alike(const DifferingPiece& piece, Remedy remedy);
    void descend(const port::Turn& turn, const DifferingPiece& piece);
    void stream(const port::Turn& turn, std::vector<DifferingPiece> pieces);
    void collect(const port::Turn& turn, const std::vector<DifferingPiece>& pieces);
    void compare(const port::Turn& turn, std::vector<TokenRange> pieces, unsigned rechecks = 0);
    void compare_tokens(const port::Turn& turn, const DifferingPiece& piece);
    void compare_token_hashes(const port::Turn& turn, const DifferingPiece& piece, const HashReport& mine,
                              const wire::HashResponse& theirs);
    /// Computes this node's hashes, then requests those of the peer.
    void sum_up(const port::Turn& turn, HashRequest request, OnHashes on_hashes);
    void exchange(const port::Turn& turn, const Difference& found);
    void give(const port::Turn& turn, std::vector<TokenRange> pieces, const Seen* seen);

    std::vector<DifferingPiece> left_;  ///< The differing ranges that remain. The last is compared first.
    std::vector<Token> large_;          ///< Tokens that differ, and are still to be compared key by key.
    base::TokenRanges streamed_;        ///< The ranges that were fetched whole although they were not empty here.
    Seen seen_;                         ///< The entries that the peer has sent in the current exchange of tokens.
};

}  // namespace ashlar::repair
