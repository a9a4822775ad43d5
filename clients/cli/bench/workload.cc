#include "bench/workload.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "output/byte_text.h"

namespace ashlar::cli::bench {
namespace {

constexpr double exponent = 0.99;

/// The integral of x^-exponent from 1, and its inverse.
double integral(double x) {
    return (std::pow(x, 1 - exponent) - 1) / (1 - exponent);
}
double inverse(double area) {
    return std::pow(1 + area * (1 - exponent), 1 / (1 - exponent));
}
double weight(double rank) {
    return std::pow(rank, -exponent);
}

/// The size of the Zipf distribution. As in YCSB, it is fixed, and its ranks are hashed onto the actual keys. Every key
/// therefore gets requests, and the most popular key gets 3.8% of them.
constexpr std::int64_t zipf_ranks = 10'000'000'000;

/// Maps a rank to a key with a jump consistent hash (Lamping and Veach, 2014). Popular keys are thus scattered, and
/// mostly stay the same while keys are added.
std::int64_t scattered(std::int64_t rank, std::int64_t keys) {
    std::uint64_t state = mixed(static_cast<std::uint64_t>(rank));
    std::int64_t at = 0;
    for (std::int64_t next = 0; next < keys;) {
        at = next;
        state = state * 2862933555777941757U + 1;
        next =
            static_cast<std::int64_t>(static_cast<double>(at + 1) * (0x1p31 / static_cast<double>((state >> 33) + 1)));
    }
    return at;
}

Workload mix(int read, int update, int insert, int scan, int modify, Spread spread) {
    Workload out;
    out.share = {read, update, insert, scan, modify};
    out.spread = spread;
    return out;
}

}  // namespace

int Workload::share_of_all() const {
    return std::accumulate(share.begin(), share.end(), 0);
}

std::string Workload::text() const {
    std::string out;
    for (std::size_t i = 0; i < step_count; ++i) {
        if (share[i] == 0) continue;
        const double percent = 100.0 * share[i] / share_of_all();
        const std::string number = std::to_string(std::llround(percent * 10));
        const std::string tenth = number.back() == '0' ? "" : "." + std::string(1, number.back());
        out += (out.empty() ? "" : ", ") + std::to_string(static_cast<int>(percent + 1e-9)) + tenth + " % " +
               step_names[i];
    }
    out += "; " + grouped(keys) + " keys, " + spread_names[static_cast<std::size_t>(spread)];
    if (spread == Spread::hot) out += " (" + grouped(hot_keys) + " get " + std::to_string(hot_percent) + " %)";
    return out + "; values of " + grouped(value_bytes) + " bytes";
}

std::optional<Workload> ycsb(std::string_view letter) {
    if (letter == "a") return mix(50, 50, 0, 0, 0, Spread::zipf);
    if (letter == "b") return mix(95, 5, 0, 0, 0, Spread::zipf);
    if (letter == "c") return mix(100, 0, 0, 0, 0, Spread::zipf);
    if (letter == "d") return mix(95, 0, 5, 0, 0, Spread::latest);
    if (letter == "e") return mix(0, 0, 5, 95, 0, Spread::zipf);
    if (letter == "f") return mix(50, 0, 0, 0, 50, Spread::zipf);
    return std::nullopt;
}

std::uint64_t mixed(std::uint64_t number) {
    number += 0x9e3779b97f4a7c15u;
    number = (number ^ number >> 30) * 0xbf58476d1ce4e5b9u;
    number = (number ^ number >> 27) * 0x94d049bb133111ebu;
    return number ^ number >> 31;
}

std::uint64_t Random::next() {
    state_ ^= state_ << 13;
    state_ ^= state_ >> 7;
    state_ ^= state_ << 17;
    return state_ * 0x2545f4914f6cdd1du;
}

std::int64_t Zipf::draw(std::int64_t ranks, Random& random) {
    if (ranks != ranks_) {
        ranks_ = ranks;
        first_ = integral(1.5) - 1;
        last_ = integral(static_cast<double>(ranks) + 0.5);
        near_ = 2 - inverse(integral(2.5) - weight(2));
    }
    while (true) {
        const double area = last_ + random.fraction() * (first_ - last_);
        const double at = inverse(area);
        const double rank = std::clamp(std::round(at), 1.0, static_cast<double>(ranks));
        if (rank - at <= near_ || area >= integral(rank + 0.5) - weight(rank))
            return static_cast<std::int64_t>(rank) - 1;
    }
}

Step Chooser::step() {
    std::int64_t drawn = random_.below(workload_.share_of_all());
    std::size_t at = 0;
    for (; drawn >= workload_.share[at]; ++at) drawn -= workload_.share[at];
    return static_cast<Step>(at);
}

std::int64_t Chooser::key(std::int64_t keys) {
    switch (workload_.spread) {
        case Spread::uniform:
            break;
        case Spread::zipf:
            return scattered(zipf_.draw(zipf_ranks, random_), keys);
        case Spread::latest:
            return keys - 1 - zipf_.draw(keys, random_);
        case Spread::hot: {
            const std::int64_t hot = std::min(workload_.hot_keys, keys);
            if (random_.below(100) < workload_.hot_percent || hot == keys) return random_.below(hot);
            return hot + random_.below(keys - hot);
        }
    }
    return random_.below(keys);
}

}  // namespace ashlar::cli::bench
