// How long things took, in the same room for any number of them. Integers only, so equal on every machine. One thread.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

namespace ashlar::base {

/// An octave of microseconds has 2^`bits` buckets: with 2 a quantile is right within a quarter, with 5 within 3 %.
template <unsigned bits, class Count>
class Histogram {
public:
    void add(std::int64_t us) {
        ++counts_[bucket_of(static_cast<std::uint64_t>(std::max<std::int64_t>(us, 0)))];
        ++total_;
    }
    void add(const Histogram& others) {
        for (std::size_t i = 0; i < buckets; ++i) counts_[i] += others.counts_[i];
        total_ += others.total_;
    }
    Count count() const { return total_; }

    /// So many microseconds at most did `permille` of them take; 0 without any.
    std::int64_t at_most(std::int64_t permille) const {
        if (total_ == 0) return 0;
        std::int64_t left = std::max<std::int64_t>((total_ * permille + 999) / 1000, 1);
        std::size_t last = 0;
        for (std::size_t i = 0; i < buckets && left > 0; ++i) {
            if (counts_[i] != 0) last = i;
            left -= counts_[i];
        }
        return static_cast<std::int64_t>(end_of(last));
    }

    /// Each counts half of what it did.
    void halve() {
        total_ = 0;
        for (Count& one : counts_) {
            one /= 2;
            total_ += one;
        }
    }

private:
    static constexpr std::size_t in_octave = std::size_t{1} << bits;
    /// The last one takes all that took half an hour and more.
    static constexpr std::size_t buckets = in_octave * (32 - bits);

    static std::size_t bucket_of(std::uint64_t us) {
        if (us < in_octave) return static_cast<std::size_t>(us);
        const auto shift = static_cast<std::size_t>(std::bit_width(us)) - 1 - bits;
        return std::min(shift * in_octave + static_cast<std::size_t>(us >> shift), buckets - 1);
    }
    /// The largest number of microseconds that falls into it.
    static std::uint64_t end_of(std::size_t bucket) {
        if (bucket < in_octave) return bucket;
        return (std::uint64_t{in_octave + bucket % in_octave + 1} << (bucket / in_octave - 1)) - 1;
    }

    std::array<Count, buckets> counts_{};
    Count total_ = 0;
};

}  // namespace ashlar::base
