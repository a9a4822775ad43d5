// Estimates which fraction of all data lies in a token range. The class performs no I/O.
//
// Hashed keys are spread evenly, so the width of a range gives its fraction. With an order-preserving partitioner, a
// few partitions may hold nearly everything, and the sizes that the members report are used instead.
#pragma once

#include <vector>

#include "ashlar/ring.h"

namespace ashlar::server {

class DataSpread {
public:
    /// The fixed-point value that stands for 100% of the data.
    static constexpr std::uint64_t whole = std::uint64_t{1} << 44;

    /// Assumes that the data is spread evenly over all tokens.
    DataSpread() = default;
    /// Uses `sizes`, the bytes of one copy of each partition. If there is little data, it is treated as evenly spread,
    /// because the differences between partitions are then random.
    DataSpread(const Ring& ring, const std::vector<std::uint64_t>& sizes);
    /// Like the constructor, but uses the sizes even if there is little data. With ordered keys, the differences are
    /// not random.
    static DataSpread exactly(const Ring& ring, const std::vector<std::uint64_t>& sizes);
    /// Like the constructor, but treats data that is roughly even across the ring as exactly even, because small
    /// differences are transient.
    static DataSpread roughly(const Ring& ring, const std::vector<std::uint64_t>& sizes);

    std::uint64_t of(const TokenRange& tokens) const { return end_of(tokens.last) - begin_of(tokens.first); }

private:
    void fill(const Ring& ring, const std::vector<std::uint64_t>& sizes, std::uint64_t all);
    std::uint64_t begin_of(Token token) const { return token == 0 ? 0 : end_of(token - 1); }
    /// Returns the amount of data up to and including `token`.
    std::uint64_t end_of(Token token) const;

    std::vector<Token> firsts_;          ///< The first token of each partition. Empty for an even spread.
    std::vector<std::uint64_t> before_;  ///< The amount of data before each partition, followed by the total.
};

}  // namespace ashlar::server
