#include "repair/session/key_exchange.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "repair/session/peer_exchange.h"

namespace ashlar::repair {
namespace {

/// Each step splits a differing slice of keys into 256 parts, or fewer if many slices differ. A split into fewer than
/// four parts is not worth reading the keys again.
constexpr int cut_bits_most = 8, cut_bits_least = 2;
/// Slices that have at most this many keys on average are transferred whole.
constexpr std::size_t slice_keys_few = 2;

/// Merges lists of slice numbers, and returns nothing if all of the lists are empty.
std::optional<wire::KeySlices> slices_of(std::uint8_t bits, std::initializer_list<std::span<const Token>> lists) {
    wire::KeySlices out{bits, {}};
    for (const std::span<const Token> list : lists)
        for (const Token slice : list) out.slices.push_back(static_cast<std::uint32_t>(slice));
    std::ranges::sort(out.slices);
    if (out.slices.empty()) return std::nullopt;
    return out;
}

/// Returns by how many more bits to split the differing slices, or 0 if they should be exchanged as they are.
int further_bits(const Difference& found, const std::vector<TokenContent>& mine, std::uint8_t bits) {
    std::size_t keys = 0;
    for (const TokenContent& slice : mine)
        if (std::ranges::binary_search(found.both, slice.token)) keys += slice.content.keys;
    if (keys <= slice_keys_few * found.both.size()) return 0;
    const int room = static_cast<int>(std::bit_width(wire::slices_max / found.size())) - 1;
    const int more = std::min({cut_bits_most, room, wire::slice_bits_max - bits});
    return more < cut_bits_least ? 0 : more;
}

}  // namespace

void KeyExchange::begin(const port::Turn& turn) {
    compare(turn, {}, cut_bits_most);
}

void KeyExchange::compare(const port::Turn& turn, const wire::KeySlices& within, std::uint8_t bits) {
    wire::HashRequest ask = hash_request(*task_, {TokenRange{token_, token_}});
    ask.slice_bits = bits;
    ask.within = within;
    auto work = std::make_unique<SliceScan>(tools_.engine.snapshot(), tools_.joiner,
                                            SliceRequest{task_->table, token_, task_->keep, within, bits});
    SliceScan* scan = work.get();
    auto summed = [self = shared_from_this(), scan, ask](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome) return self->end(later, outcome);
        if (self->task_->stopped) return self->end(later, stopped());
        auto heard = [self, bits = ask.slice_bits, mine = std::move(scan->sums)](const port::Turn& then,
                                                                                 const wire::Message* message) {
            const auto theirs = hashes_in(then.now.steady, self->tools_, *self->task_, self->peer_, message);
            theirs ? self->compare_slices(then, bits, mine, **theirs) : self->end(then, theirs.error());
        };
        self->tools_.requests.ask(later, self->peer_, port::Channel::background, ask, std::move(heard));
    };
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work), std::move(summed));
}

void KeyExchange::compare_slices(const port::Turn& turn, std::uint8_t bits, const std::vector<TokenContent>& mine,
                                 const wire::HashResponse& theirs) {
    const auto& sums = theirs.tokens;
    const bool sorted = std::ranges::adjacent_find(sums, std::greater_equal<>(), &wire::TokenSum::token) == sums.end();
    const Difference found = difference(mine, sums, ~Token{0});
    if (theirs.slice_bits != bits || !sorted || (!sums.empty() && sums.back().token >> bits != 0) ||
        found.size() > wire::slices_max)
        return end(turn, fail(Code::corrupt, "a replica sent hashes of keys that were not requested"));
    ++task_->tally.ranges_compared;
    if (const int more = further_bits(found, mine, bits))
        return compare(turn, *slices_of(bits, {found.only_mine, found.only_theirs, found.both}),
                       static_cast<std::uint8_t>(bits + more));
    task_->differ(peer_, found.size());
    exchange(turn, slices_of(bits, {found.only_theirs, found.both}), slices_of(bits, {found.only_mine, found.both}));
}

/// First fetches and merges the peer's entries, and then sends the entries that the peer still lacks.
void KeyExchange::exchange(const port::Turn& turn, Wanted fetched, Wanted given) {
    if (task_->dry_run) return end(turn, {});
    const std::vector<TokenRange> token{{token_, token_}};
    const Done sent = [self = shared_from_this()](const port::Turn& later, const Result<void>& outcome) {
        self->end(later, outcome);
    };
    Done give = [this, token, given = std::move(given), sent](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome || !given) return sent(later, outcome);
        std::make_shared<SendEntries>(*this, token, &seen_, sent, *given)->go_on(later);
    };
    if (!fetched) return give(turn, {});
    std::make_shared<FetchEntries>(*this, token, &seen_, std::move(give), *fetched)->go_on(turn);
}

}  // namespace ashlar::repair
