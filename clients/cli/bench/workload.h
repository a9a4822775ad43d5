// The workload of `ashlar bench`: the mix of operations and the distribution of keys. The same seed draws the same
// keys.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ashlar::cli::bench {

enum class Step : std::uint8_t {
    read,
    update,  ///< Overwrites a key.
    insert,  ///< Writes a new key.
    scan,
    modify  ///< Reads a key, and replaces exactly the value that was read.
};
inline constexpr std::size_t step_count = 5;
inline constexpr std::array<const char*, step_count> step_names = {"read", "update", "insert", "scan", "modify"};

enum class Spread : std::uint8_t {
    uniform,
    zipf,    ///< As in YCSB, a few scattered keys get many requests (exponent 0.99).
    latest,  ///< The newest keys get the most requests.
    hot      ///< A few keys get a fixed share of the requests, and the others get the rest.
};
inline constexpr std::array<const char*, 4> spread_names = {"uniform", "zipf", "latest", "hot"};

struct Workload {
    std::array<int, step_count> share{};  ///< The relative weight of each step.
    Spread spread = Spread::uniform;
    std::int64_t keys = 100'000;  ///< The initial number of keys.
    std::int64_t hot_keys = 10;
    int hot_percent = 90;
    int value_bytes = 1'000;
    int scan_max = 100;        ///< A scan asks for between 1 and this many entries.
    bool conditional = false;  ///< Writes use compare-and-set, and are retried until they succeed.
    std::string key_begins = "bench:";

    int share_of_all() const;
    std::string text() const;
};

/// The core workloads A to F of YCSB (Cooper et al., "Benchmarking cloud serving systems with YCSB", 2010).
std::optional<Workload> ycsb(std::string_view letter);

/// Scrambles the bits of a number with the finaliser of SplitMix64 (Steele, Lea and Flood, 2014).
std::uint64_t mixed(std::uint64_t number);

class Random {
public:
    explicit Random(std::uint64_t seed) : state_(seed * 2 + 1) {}
    std::uint64_t next();
    /// Returns a number x with 0 <= x < 1.
    double fraction() { return static_cast<double>(next() >> 11) * 0x1p-53; }
    std::int64_t below(std::int64_t end) { return static_cast<std::int64_t>(next() % static_cast<std::uint64_t>(end)); }

private:
    std::uint64_t state_;
};

/// Draws ranks from 0, where rank r has a probability proportional to 1 / (r + 1)^0.99. It uses rejection-inversion
/// (Hörmann and Derflinger, 1996), which takes constant time for any number of ranks.
class Zipf {
public:
    std::int64_t draw(std::int64_t ranks, Random& random);

private:
    std::int64_t ranks_ = 0;
    double first_ = 0, last_ = 0, near_ = 0;
};

class Chooser {
public:
    Chooser(const Workload& workload, std::uint64_t seed) : workload_(workload), random_(seed) {}

    Step step();
    /// Draws a key number below `keys`.
    std::int64_t key(std::int64_t keys);
    int scan_entries() { return 1 + static_cast<int>(random_.below(workload_.scan_max)); }

private:
    const Workload workload_;
    Random random_;
    Zipf zipf_;
};

}  // namespace ashlar::cli::bench
