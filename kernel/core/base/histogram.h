// A histogram of durations with a fixed size. It uses only integers, so every machine computes the same results.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

namespace ashlar::base {

/// Each power of two of microseconds has 2^`bits` buckets. Quantiles are accurate to 25% with 2 bits, and 3% with 5.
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

    /// Returns an upper bound in microseconds on the quantile `permille`, or 0 if there are no samples.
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

    /// Halves the weight of all samples.
    void halve() {
        total_ = 0;
        for (Count& one : counts_) {
            one /= 2;
            total_ += one;
        }
    }

private:
    static constexpr std::size_t in_octave = std::size_t{1} << bits;
    /// The last bucket holds all durations of about half an hour or more.
    static constexpr std::size_t buckets = in_octave * (32 - bits);

    static std::size_t bucket_of(std::uint64_t us) {
        if (us < in_octave) return static_cast<std::size_t>(us);
        const auto shift = static_cast<std::size_t>(std::bit_width(us)) - 1 - bits;
        return std::min(shift * in_octave + static_cast<std::size_t>(us >> shift), buckets - 1);
    }
    /// Returns the largest number of microseconds that falls into a bucket.
    static std::uint64_t end_of(std::size_t bucket) {
        if (bucket < in_octave) return bucket;
        return (std::uint64_t{in_octave + bucket % in_octave + 1} << (bucket / in_octave - 1)) - 1;
    }

    std::array<Count, buckets> counts_{};
    Count total_ = 0;
};

}  // namespace ashlar::base
