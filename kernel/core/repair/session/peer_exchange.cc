#include "repair/session/peer_exchange.h"

#include <utility>

#include "kit/text.h"
#include "repair/session/key_exchange.h"

namespace ashlar::repair {
namespace {

/// A range with at most this many keys is compared token by token, because sending 24 bytes per token is cheaper than
/// the round trips that splitting the range would need.
constexpr std::uint64_t few_keys = 2000;
/// A range is split into at most this many ranges at a time.
constexpr std::size_t cut_most = 64;

}  // namespace

Result<std::vector<DifferingPiece>> differing(const std::vector<TokenRange>& pieces, const HashReport& mine,
                                              const wire::HashResponse& theirs) {
    if (theirs.pieces.size() != pieces.size() || mine.pieces.size() != pieces.size())
        return fail(Code::corrupt,
                    kit::text("a replica sent ", theirs.pieces.size(), " hashes for ", pieces.size(), " ranges"));
    std::vector<DifferingPiece> out;
    for (std::size_t i = 0; i < pieces.size(); ++i) {
        const wire::PieceSum& sum = theirs.pieces[i];
        if (mine.pieces[i].sum != SetHash{sum.low, sum.high})
            out.push_back(DifferingPiece{pieces[i], mine.pieces[i].keys, sum.keys});
    }
    return out;
}

wire::HashRequest hash_request(const Task& task, std::vector<TokenRange> pieces) {
    wire::HashRequest ask;
    ask.epoch = task.epoch;
    ask.table = task.table;
    ask.as_of = task.keep.now;
    ask.forget_before = task.keep.forget_before;
    ask.pieces = std::move(pieces);
    return ask;
}

Result<const wire::HashResponse*> hashes_in(Instant now, RoundTools& tools, Task& task, NodeId peer,
                                            const wire::Message* message) {
    if (task.stopped) return PeerStep::stopped();
    const auto response = response_in<wire::HashResponse>(message);
    if (!response) return response;
    const wire::HashResponse* answer = *response;
    tools.transfers.answered(now, peer, 1, answer->load_milli);
    if (answer->forget_before <= task.keep.forget_before) return answer;
    task.newer_permit = std::max(task.newer_permit, answer->forget_before);
    return fail(Code::conflict, "a replica has a newer tombstone purge cutoff");
}

void PeerExchange::begin(const port::Turn& turn, std::vector<DifferingPiece> known, std::vector<TokenRange> unknown) {
    left_ = std::move(known);
    unknown.empty() ? next(turn) : compare(turn, std::move(unknown));
}

Done PeerExchange::then_next() {
    return [self = shared_from_this()](const port::Turn& later, const Result<void>& outcome) {
        outcome ? self->next(later) : self->end(later, outcome);
    };
}

void PeerExchange::next(const port::Turn& turn) {
    if (!task_->stopped && !large_.empty()) {
        const Token token = large_.back();
        large_.pop_back();
        return std::make_shared<KeyExchange>(*this, token, then_next())->begin(turn);
    }
    while (!task_->stopped && !left_.empty()) {
        const DifferingPiece piece = left_.back();
        left_.pop_back();
        if (piece.mine != 0 && piece.theirs != 0) {
            std::vector<TokenRange> cut;
            if (std::max(piece.mine, piece.theirs) > few_keys)
                cut = tools_.forest.tree(task_->table).cut(piece.tokens, cut_most);
            return cut.size() > 1 ? compare(turn, std::move(cut)) : compare_tokens(turn, piece);
        }
        task_->differ(peer_, std::max(piece.mine, piece.theirs));
        if (task_->dry_run) continue;
        std::vector<TokenRange> pieces = with_alike(piece);
        if (piece.mine != 0) return give(turn, std::move(pieces), nullptr);
        return fetch(turn, std::move(pieces), nullptr, then_next());
    }
    end(turn, task_->stopped ? stopped() : Result<void>());
}

/// `piece` is empty on one of the two nodes. Returns it with all other such ranges, to transfer them in one stream.
std::vector<TokenRange> PeerExchange::with_alike(const DifferingPiece& piece) {
    std::vector<TokenRange> out{piece.tokens};
    std::erase_if(left_, [&](const DifferingPiece& other) {
        const bool alike = (other.mine == 0) == (piece.mine == 0) && (other.theirs == 0) == (piece.theirs == 0);
        if (!alike) return false;
        task_->differ(peer_, std::max(other.mine, other.theirs));
        out.push_back(other.tokens);
        return true;
    });
    std::ranges::sort(out, {}, &TokenRange::first);
    return out;
}

void PeerExchange::sum_up(const port::Turn& turn, HashRequest request, OnHashes on_hashes) {
    wire::HashRequest ask = hash_request(*task_, request.pieces);
    ask.by_token = request.by_token;
    tools_.sums.ask(turn, std::move(request),
                    [self = shared_from_this(), ask = std::move(ask), on_hashes = std::move(on_hashes)](
                        const port::Turn& later, const Result<HashReport>& mine) {
                        if (!mine) return self->end(later, mine.error());
                        if (self->task_->stopped) return self->end(later, stopped());
                        self->tools_.requests.ask(
                            later, self->peer_, port::Channel::background, ask,
                            [self, on_hashes, report = *mine](const port::Turn& then, const wire::Message* message) {
                                const auto theirs =
                                    hashes_in(then.now.steady, self->tools_, *self->task_, self->peer_, message);
                                theirs ? on_hashes(then, report, **theirs) : self->end(then, theirs.error());
                            });
                    });
}

void PeerExchange::compare(const port::Turn& turn, std::vector<TokenRange> pieces) {
    HashRequest request{task_->table, task_->keep, false, pieces};
    sum_up(turn, std::move(request),
           [this, pieces = std::move(pieces)](const port::Turn& later, const HashReport& mine,
                                              const wire::HashResponse& theirs) {
               auto found = differing(pieces, mine, theirs);
               if (!found) return end(later, found.error());
               task_->tally.ranges_compared += pieces.size();
               left_.insert(left_.end(), found->begin(), found->end());
               next(later);
           });
}

void PeerExchange::compare_tokens(const port::Turn& turn, const DifferingPiece& piece) {
    HashRequest request{task_->table, task_->keep, true, {piece.tokens}};
    sum_up(turn, std::move(request),
           [this, piece](const port::Turn& later, const HashReport& mine, const wire::HashResponse& theirs) {
               compare_token_hashes(later, piece, mine, theirs);
           });
}

void PeerExchange::compare_token_hashes(const port::Turn& turn, const DifferingPiece& piece, const HashReport& mine,
                                        const wire::HashResponse& theirs) {
    Token last = piece.tokens.first;
    for (const wire::TokenSum& sum : theirs.tokens) {
        const bool sorted = &sum == theirs.tokens.data() ? sum.token >= last : sum.token > last;
        if (!sorted || sum.token > piece.tokens.last)
            return end(turn, fail(Code::corrupt, "a replica sent hashes of tokens that were not requested"));
        last = sum.token;
    }
    const Token through = std::min({mine.through, theirs.through, piece.tokens.last});
    if (through < piece.tokens.first)
        return end(turn, fail(Code::corrupt, "a replica's hashes end before the requested range"));
    if (through < piece.tokens.last)
        left_.push_back(DifferingPiece{{through + 1, piece.tokens.last}, piece.mine, piece.theirs});
    Difference found = difference(mine.tokens, theirs.tokens, through);
    std::erase_if(found.both, [&](Token token) {
        const Content& held = std::ranges::lower_bound(mine.tokens, token, {}, &TokenContent::token)->content;
        if (held.keys <= tools_.limits.keys_fetched_whole) return false;
        large_.push_back(token);
        return true;
    });
    ++task_->tally.ranges_compared;
    task_->differ(peer_, found.size());
    if (task_->dry_run || found.size() == 0) return next(turn);
    exchange(turn, found);
}

/// Fetches and merges the tokens that only the peer has or that differ. Then sends what the peer still lacks.
void PeerExchange::exchange(const port::Turn& turn, const Difference& found) {
    seen_.clear();
    fetch(turn, ranges_of(found.only_theirs, found.both), &seen_,
          [self = shared_from_this(), pieces = ranges_of(found.only_mine, found.both)](const port::Turn& later,
                                                                                       const Result<void>& outcome) {
              if (!outcome) return self->end(later, outcome);
              self->give(later, pieces, &self->seen_);
          });
}

void PeerExchange::fetch(const port::Turn& turn, std::vector<TokenRange> pieces, Seen* seen, Done then) {
    std::make_shared<FetchEntries>(*this, std::move(pieces), seen, std::move(then))->go_on(turn);
}

void PeerExchange::give(const port::Turn& turn, std::vector<TokenRange> pieces, const Seen* seen) {
    std::make_shared<SendEntries>(*this, std::move(pieces), seen, then_next())->go_on(turn);
}

}  // namespace ashlar::repair
