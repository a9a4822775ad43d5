// Compares ranges of a partition with one peer, and exchanges what differs in both directions.
//
// Ranges that differ are split along this node's hash tree until each holds few keys. Those are compared token by
// token, and a token with many keys key by key (key_exchange.h). If one side holds nothing in a range, the other sends
// all of it. Ends with the first failure; entries exchanged until then stay. Loop only.
#pragma once

#include "repair/hash_tree/difference.h"
#include "repair/session/send_entries.h"

namespace ashlar::repair {

/// A range in which the two hold different entries.
struct DifferingPiece {
    TokenRange tokens;
    std::uint64_t mine = 0;  ///< keys
    std::uint64_t theirs = 0;
};

/// The ranges whose hashes differ. Fails if the peer has not returned one hash for each range.
Result<std::vector<DifferingPiece>> differing(const std::vector<TokenRange>& pieces, const HashReport& mine,
                                              const wire::HashResponse& theirs);

wire::HashRequest hash_request(const Task& task, std::vector<TokenRange> pieces);
/// A peer's answer to it (nullptr: none came). Fails if the comparison cannot go on.
Result<const wire::HashResponse*> hashes_in(Instant now, RoundTools& tools, Task& task, NodeId peer,
                                            const wire::Message* message);

class PeerExchange : public PeerStep, public std::enable_shared_from_this<PeerExchange> {
public:
    PeerExchange(RoundTools& tools, std::shared_ptr<Task> task, NodeId peer, Done done)
        : PeerStep(tools, std::move(task), peer, std::move(done)) {}

    /// `known`: ranges that differ; `unknown`: ranges that may differ.
    void begin(const port::Turn& turn, std::vector<DifferingPiece> known, std::vector<TokenRange> unknown);

private:
    using Told = std::function<void(const port::Turn&, const HashReport&, const wire::HashResponse&)>;
    void next(const port::Turn& turn);
    /// For a step after which the exchange goes on, unless that step fails.
    Done then_next();
    std::vector<TokenRange> with_alike(const DifferingPiece& piece);
    void compare(const port::Turn& turn, std::vector<TokenRange> pieces);
    void compare_tokens(const port::Turn& turn, const DifferingPiece& piece);
    void tokens_told(const port::Turn& turn, const DifferingPiece& piece, const HashReport& mine,
                     const wire::HashResponse& theirs);
    /// Computes this node's hashes, then requests those of the peer.
    void sum_up(const port::Turn& turn, HashRequest request, Told told);
    void exchange(const port::Turn& turn, const Difference& found);
    void fetch(const port::Turn& turn, std::vector<TokenRange> pieces, Seen* seen, Done then);
    void give(const port::Turn& turn, std::vector<TokenRange> pieces, const Seen* seen);

    std::vector<DifferingPiece> left_;  ///< the last is compared first
    std::vector<Token> large_;          ///< tokens that differ, and are still to be compared key by key
    Seen seen_;                         ///< received in the current exchange of tokens
};

}  // namespace ashlar::repair
