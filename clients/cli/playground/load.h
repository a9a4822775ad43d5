// Simulates applications on a playground's table. Each reads a key, checks the value, and writes the next value with
// the causal context of the read, so that every write is read back.
//
// The driver of `ashlar bench` runs them on a background thread. The methods must be called from one thread.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "bench/tally.h"
#include "connection/library.h"

namespace ashlar::cli::play {

/// The results of the simulated applications.
struct LoadCount {
    bench::Latencies requests;  ///< The latencies of successful requests.
    std::int64_t written = 0;   ///< Acknowledged writes.
    std::int64_t proven = 0;    ///< Acknowledged writes that were read back.
    std::int64_t failed = 0;    ///< Requests that were abandoned.
    std::int64_t lost = 0;      ///< Reads that did not return the last acknowledged value.
    std::string trouble;        ///< A description of the first failure or lost write.

    void add(const LoadCount& other);
};

class Load {
public:
    /// The applications start at different endpoints, and fail over to the next one.
    Load(std::vector<Endpoint> nodes, std::shared_ptr<const TlsKeys> keys)
        : nodes_(std::move(nodes)), keys_(std::move(keys)) {}
    ~Load();
    Load(const Load&) = delete;
    Load& operator=(const Load&) = delete;

    void begin();
    /// Sets the total rate of all applications.
    void set_rate(double requests_a_second) { rate_ = requests_a_second; }
    /// Returns the counts since the last call.
    LoadCount take();

    /// Stops writing and reads the outstanding writes back, after which is_over() becomes true.
    void finish() { finishes_ = true; }
    bool is_over() const { return is_over_; }
    /// Stops at once, without reading the outstanding writes back.
    void stop() { stops_ = true; }

private:
    void run();
    void note(const bench::Tally& tally);

    std::vector<Endpoint> nodes_;
    std::shared_ptr<const TlsKeys> keys_;
    std::atomic<double> rate_{0};
    std::atomic<bool> finishes_{false}, stops_{false}, is_over_{false};
    std::mutex lock_;
    LoadCount count_;  ///< Protected by lock_.
    std::thread thread_;
};

}  // namespace ashlar::cli::play
