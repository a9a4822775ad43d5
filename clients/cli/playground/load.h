// Applications that use a playground's table: each reads a key, checks the value, and writes the next one with the
// context of the read, so that every write is read back.
//
// They are the driver of `ashlar bench`, in a thread of its own. All else is for one thread.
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

/// What the applications have met.
struct LoadCount {
    bench::Latencies requests;  ///< that were answered
    std::int64_t written = 0;   ///< values that the cluster has acknowledged
    std::int64_t proven = 0;    ///< of them: read back
    std::int64_t failed = 0;    ///< requests that were given up
    std::int64_t lost = 0;      ///< reads that gave another value than the last one acknowledged
    std::string trouble;        ///< the first failure or loss, in a sentence

    void add(const LoadCount& other);
};

class Load {
public:
    /// They begin at different endpoints, and turn to the next one when theirs fails.
    Load(std::vector<Endpoint> nodes, std::shared_ptr<const TlsKeys> keys)
        : nodes_(std::move(nodes)), keys_(std::move(keys)) {}
    ~Load();
    Load(const Load&) = delete;
    Load& operator=(const Load&) = delete;

    void begin();
    /// Of all together.
    void set_rate(double requests_a_second) { rate_ = requests_a_second; }
    /// Since the last call.
    LoadCount take();

    /// They write no more, and read what they have written once more. Then is_over().
    void finish() { finishes_ = true; }
    bool is_over() const { return is_over_; }
    /// At once: what was not read yet is not read.
    void stop() { stops_ = true; }

private:
    void run();
    void note(const bench::Tally& tally);

    std::vector<Endpoint> nodes_;
    std::shared_ptr<const TlsKeys> keys_;
    std::atomic<double> rate_{0};
    std::atomic<bool> finishes_{false}, stops_{false}, is_over_{false};
    std::mutex lock_;
    LoadCount count_;  ///< under lock_
    std::thread thread_;
};

}  // namespace ashlar::cli::play
