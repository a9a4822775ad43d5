#include "repair/tombstones/purge_proofs.h"

#include <algorithm>
#include <iterator>

namespace ashlar::repair {

/// Splits the piece that covers this token, so that one begins here.
void PurgeProofs::split(Token first) {
    auto after = pieces_.upper_bound(first);
    if (after == pieces_.begin()) return;
    auto at = std::prev(after);
    if (at->first == first || at->second.last < first) return;
    pieces_.emplace(first, at->second);
    at->second.last = first - 1;
}

void PurgeProofs::log_proof(WallTime floor, Instant now) {
    if (!periods_.empty()) floor = std::max(floor, periods_.back().highest_floor);
    if (periods_.empty() || periods_.back().began + Duration{grace_.us / 4} < now) periods_.push_back({now, floor});
    periods_.back().highest_floor = floor;
    while (periods_.size() > 1 && periods_[1].began + grace_ <= now) periods_.pop_front();
}

WallTime PurgeProofs::permit_limit(Instant now) const {
    WallTime limit{0};
    for (const Period& period : periods_)
        if (period.began + grace_ <= now) limit = std::max(limit, period.highest_floor);
    return limit;
}

void PurgeProofs::prove(const TokenRange& tokens, WallTime floor, Instant now) {
    log_proof(floor, now);
    split(tokens.first);
    if (tokens.last != ~Token{0}) split(tokens.last + 1);
    // Older proofs of parts still count: together they permit the lowest of their floors, if they cover everything.
    const WallTime ripe = permit(tokens, now);
    WallTime waiting{0};
    Instant ripens{0};
    Token next = tokens.first;
    bool covered = true, first = true;
    for (auto at = pieces_.lower_bound(tokens.first); at != pieces_.end() && at->first <= tokens.last;) {
        const Piece& piece = at->second;
        covered = covered && at->first == next && piece.waiting.us != 0 && now < piece.ripens;
        waiting = first ? piece.waiting : std::min(waiting, piece.waiting);
        ripens = std::max(ripens, piece.ripens);
        first = false;
        next = piece.last + 1;
        at = pieces_.erase(at);
    }
    covered = covered && !first && (next == tokens.last + 1);
    // An older proof that is still waiting counts sooner than this one would: keep its time.
    if (!covered) {
        waiting = floor;
        ripens = now + grace_;
    }
    pieces_.emplace(tokens.first, Piece{tokens.last, ripe, waiting, ripens});
}

WallTime PurgeProofs::permit(const TokenRange& tokens, Instant now) const {
    auto at = pieces_.upper_bound(tokens.first);
    if (at == pieces_.begin()) return WallTime{0};
    --at;
    WallTime least{INT64_MAX};
    for (Token next = tokens.first;; ++at) {
        if (at == pieces_.end() || at->first > next || at->second.last < next) return WallTime{0};
        least = std::min(least, at->second.floor(now));
        if (at->second.last >= tokens.last) return least;
        next = at->second.last + 1;
    }
}

}  // namespace ashlar::repair
