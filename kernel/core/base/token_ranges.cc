#include "base/token_ranges.h"

#include <algorithm>

namespace ashlar::base {
namespace {

constexpr Token last_token = ~Token{0};

/// Whether nothing lies between the end of one and the beginning of the next.
bool meets(Token last, Token first) {
    return last == last_token || first <= last + 1;
}

}  // namespace

void add(TokenRanges& set, const TokenRange& tokens) {
    if (tokens.last < tokens.first) return;
    TokenRange whole = tokens;
    // Sets grow at their end, mostly.
    auto from = std::lower_bound(set.begin(), set.end(), tokens.first,
                                 [](const TokenRange& range, Token first) { return !meets(range.last, first); });
    auto to = from;
    for (; to != set.end() && meets(whole.last, to->first); ++to) {
        whole.first = std::min(whole.first, to->first);
        whole.last = std::max(whole.last, to->last);
    }
    set.insert(set.erase(from, to), whole);
}

void take_away(TokenRanges& set, const TokenRange& tokens) {
    set = without(set, {tokens});
}

TokenRanges common(const TokenRanges& one, const TokenRanges& other) {
    TokenRanges out;
    for (auto a = one.begin(), b = other.begin(); a != one.end() && b != other.end();) {
        const TokenRange both{std::max(a->first, b->first), std::min(a->last, b->last)};
        if (both.first <= both.last) out.push_back(both);
        a->last < b->last ? ++a : ++b;
    }
    return out;
}

TokenRanges united(const TokenRanges& one, const TokenRanges& other) {
    TokenRanges out;
    for (auto a = one.begin(), b = other.begin(); a != one.end() || b != other.end();) {
        const bool first = b == other.end() || (a != one.end() && a->first < b->first);
        add(out, first ? *a++ : *b++);
    }
    return out;
}

TokenRanges without(const TokenRanges& one, const TokenRanges& other) {
    TokenRanges out;
    for (TokenRange left : one) {
        auto at = std::ranges::lower_bound(other, left.first, {}, &TokenRange::last);
        for (; at != other.end() && at->first <= left.last; ++at) {
            if (left.first < at->first) out.push_back({left.first, at->first - 1});
            if (at->last >= left.last) break;
            left.first = at->last + 1;
        }
        if (at == other.end() || left.last < at->first) out.push_back(left);
    }
    return out;
}

bool holds_any(const TokenRanges& set, const TokenRange& tokens) {
    auto at = std::ranges::lower_bound(set, tokens.first, {}, &TokenRange::last);
    return at != set.end() && at->first <= tokens.last;
}

bool is_canonical(const TokenRanges& set) {
    for (std::size_t i = 0; i < set.size(); ++i) {
        if (set[i].last < set[i].first) return false;
        if (i > 0 && meets(set[i - 1].last, set[i].first)) return false;
    }
    return true;
}

std::uint32_t share_milli(const TokenRanges& set) {
    if (set.empty()) return 0;
    // In units of 2^32 tokens, so that the whole circle is counted without overflow.
    std::uint64_t units = 0;
    for (const TokenRange& range : set) units += (range.last >> 32) - (range.first >> 32) + 1;
    const std::uint64_t circle = std::uint64_t{1} << 32;
    return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(units * 1000 / circle, 1, 1000));
}

}  // namespace ashlar::base
