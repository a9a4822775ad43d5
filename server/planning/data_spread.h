// How much of all data lies in a range of tokens. Pure.
//
// Hashed keys lie evenly, so there the tokens tell. Where a partitioner keeps the order of keys, some partitions hold
// nearly everything: then the sizes that the members report count.
#pragma once

#include <vector>

#include "ashlar/ring.h"

namespace ashlar::balance {

class DataSpread {
public:
    /// Everything together.
    static constexpr std::uint64_t whole = std::uint64_t{1} << 44;

    /// Even.
    DataSpread() = default;
    /// `sizes`: bytes of one copy of each partition of the ring. Little data counts as even, as chance decides there.
    DataSpread(const Ring& ring, const std::vector<std::uint64_t>& sizes);
    /// The same, also of little data: where keys keep their order, chance decides nothing.
    static DataSpread exactly(const Ring& ring, const std::vector<std::uint64_t>& sizes);
    /// The same, but what lies about evenly over the whole ring counts as even: its small differences come and go.
    static DataSpread roughly(const Ring& ring, const std::vector<std::uint64_t>& sizes);

    std::uint64_t of(const TokenRange& tokens) const { return end_of(tokens.last) - begin_of(tokens.first); }

private:
    void fill(const Ring& ring, const std::vector<std::uint64_t>& sizes, std::uint64_t all);
    std::uint64_t begin_of(Token token) const { return token == 0 ? 0 : end_of(token - 1); }
    /// What lies before the next token.
    std::uint64_t end_of(Token token) const;

    std::vector<Token> firsts_;          ///< of the partitions; none: even
    std::vector<std::uint64_t> before_;  ///< what lies before each of them, then all
};

}  // namespace ashlar::balance
