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
/// The hashes of a range are compared again up to this many times before it is split or scanned.
constexpr unsigned rechecks_most = 3;
/// A peer that reports few keys may have twice as many, and this many more, by the time that they are collected.
constexpr std::uint64_t collect_margin = 64;

std::vector<TokenRange> tokens_of(std::span<const DifferingPiece> pieces) {
    std::vector<TokenRange> out;
    for (const DifferingPiece& piece : pieces) out.push_back(piece.tokens);
    return out;
}

/// Returns the first run of adjacent ranges in which the peer has at least this many keys, or an empty one.
std::span<const DifferingPiece> first_run_with(std::span<const DifferingPiece> pieces, std::uint64_t keys_least) {
    for (std::size_t first = 0, end = 0; first < pieces.size(); first = end) {
        std::uint64_t keys = pieces[end++].theirs;
        while (end < pieces.size() && pieces[end - 1].tokens.last + 1 == pieces[end].tokens.first)
            keys += pieces[end++].theirs;
        if (keys >= keys_least) return pieces.subspan(first, end - first);
    }
    return {};
}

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
        const Remedy remedy = remedy_for(piece);
        if (remedy == Remedy::descend) return descend(turn, piece);
        std::vector<DifferingPiece> pieces = with_alike(piece, remedy);
        if (remedy == Remedy::recheck) return compare(turn, tokens_of(pieces), piece.rechecks + 1);
        if (remedy == Remedy::spare || remedy == Remedy::collect) task_->spared = peer_;
        if (remedy == Remedy::spare) continue;
        if (remedy == Remedy::collect) return collect(turn, pieces);
        if (remedy == Remedy::fetch && !task_->dry_run) return stream(turn, std::move(pieces));
        for (const DifferingPiece& one : pieces) task_->differ(peer_, std::max(one.mine, one.theirs));
        if (!task_->dry_run) return give(turn, tokens_of(pieces), nullptr);
    }
    end(turn, task_->stopped ? stopped() : Result<void>());
}

PeerExchange::Remedy PeerExchange::remedy_for(const DifferingPiece& piece) const {
    if (piece.mine == 0) return Remedy::fetch;
    const bool is_missing = !tools_.missing.complete(task_->table, piece.tokens);
    if (is_missing && 2 * piece.mine < piece.theirs && !task_->dry_run && !base::holds_any(streamed_, piece.tokens))
        return Remedy::fetch;
    if (2 * piece.theirs < piece.mine && may_spare_peer()) {
        if (!is_missing || piece.theirs == 0) return Remedy::spare;
        if (piece.theirs <= few_keys && piece.rechecks < rechecks_most) return Remedy::collect;
    }
    if (piece.theirs == 0) return Remedy::give;
    // A very small bucket is scanned in less time than a round trip takes.
    const std::uint64_t keys = std::max(piece.mine, piece.theirs);
    const bool is_bucket = keys > tools_.limits.keys_per_bucket / 8 && keys <= tools_.forest.full();
    return is_bucket && piece.rechecks < rechecks_most ? Remedy::recheck : Remedy::descend;
}

/// Returns `piece` and all other ranges that need the same remedy, in order, so that one request can cover them.
std::vector<DifferingPiece> PeerExchange::with_alike(const DifferingPiece& piece, Remedy remedy) {
    std::vector<DifferingPiece> out{piece};
    const bool counts_rechecks = remedy == Remedy::recheck || remedy == Remedy::collect;
    std::erase_if(left_, [&](const DifferingPiece& other) {
        if (remedy_for(other) != remedy || (counts_rechecks && other.rechecks != piece.rechecks)) return false;
        out.push_back(other);
        return true;
    });
    std::ranges::sort(out, {}, [](const DifferingPiece& one) { return one.tokens.first; });
    return out;
}

void PeerExchange::descend(const port::Turn& turn, const DifferingPiece& piece) {
    std::vector<TokenRange> cut;
    if (std::max(piece.mine, piece.theirs) > few_keys)
        cut = tools_.forest.tree(task_->table).cut(piece.tokens, cut_most);
    cut.size() > 1 ? compare(turn, std::move(cut)) : compare_tokens(turn, piece);
}

/// Fetches whole ranges. A run of them that may be large enough for bulk loads is fetched by itself.
void PeerExchange::stream(const port::Turn& turn, std::vector<DifferingPiece> pieces) {
    const std::uint64_t keys_least = std::max<std::uint64_t>(tools_.loads.bytes_least / tools_.limits.entry_bytes, 1);
    std::span<const DifferingPiece> chosen = first_run_with(pieces, keys_least);
    std::vector<TokenRange> ranges;
    if (!chosen.empty()) ranges = {{chosen.front().tokens.first, chosen.back().tokens.last}};
    const bool may_load = !chosen.empty() && !tools_.missing.complete(task_->table, ranges.front());
    if (may_load) {
        left_.insert(left_.end(), pieces.data(), pieces.data() + (chosen.data() - pieces.data()));
        left_.insert(left_.end(), chosen.data() + chosen.size(), std::as_const(pieces).data() + pieces.size());
    } else {
        chosen = pieces;
        ranges = tokens_of(pieces);
    }
    std::uint64_t keys = 0;
    std::vector<TokenRange> shared;  // The peer may lack some of the entries that this node had in these.
    for (const DifferingPiece& piece : chosen) {
        keys += piece.theirs;
        task_->differ(peer_, piece.theirs - piece.mine);
        if (piece.mine == 0) continue;
        shared.push_back(piece.tokens);
        base::add(streamed_, piece.tokens);
    }
    auto then = [self = shared_from_this(), shared](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome) return self->end(later, outcome);
        shared.empty() ? self->next(later) : self->compare(later, shared);
    };
    const auto fetching = std::make_shared<FetchEntries>(*this, std::move(ranges), nullptr, std::move(then));
    if (may_load) fetching->allow_loads(keys);
    fetching->go_on(turn);
}

/// Fetches the few entries that a filling peer has in these ranges. If it has far more than it reported, it has
/// received the ranges in the meantime, and comparing them again is cheaper than fetching what this node already holds.
void PeerExchange::collect(const port::Turn& turn, const std::vector<DifferingPiece>& pieces) {
    std::uint64_t keys = 0;
    for (const DifferingPiece& piece : pieces) keys += piece.theirs;
    const auto fetching = std::make_shared<FetchEntries>(*this, tokens_of(pieces), nullptr, then_next());
    fetching->limit(2 * keys + collect_margin, [self = shared_from_this(), pieces](const port::Turn& later) {
        self->compare(later, tokens_of(pieces), pieces.front().rechecks + 1);
    });
    fetching->go_on(turn);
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

void PeerExchange::compare(const port::Turn& turn, std::vector<TokenRange> pieces, unsigned rechecks) {
    HashRequest request{task_->table, task_->keep, false, pieces};
    sum_up(turn, std::move(request),
           [this, pieces = std::move(pieces), rechecks](const port::Turn& later, const HashReport& mine,
                                                        const wire::HashResponse& theirs) {
               auto found = differing(pieces, mine, theirs);
               if (!found) return end(later, found.error());
               task_->tally.ranges_compared += pieces.size();
               for (DifferingPiece& piece : *found) piece.rechecks = rechecks;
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
        left_.push_back(DifferingPiece{{through + 1, piece.tokens.last}, piece.mine, piece.theirs, rechecks_most});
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
    auto then = [self = shared_from_this(), pieces = ranges_of(found.only_mine, found.both)](
                    const port::Turn& later, const Result<void>& outcome) {
        if (!outcome) return self->end(later, outcome);
        self->give(later, pieces, &self->seen_);
    };
    std::make_shared<FetchEntries>(*this, ranges_of(found.only_theirs, found.both), &seen_, std::move(then))
        ->go_on(turn);
}

void PeerExchange::give(const port::Turn& turn, std::vector<TokenRange> pieces, const Seen* seen) {
    std::make_shared<SendEntries>(*this, std::move(pieces), seen, then_next())->go_on(turn);
}

}  // namespace ashlar::repair
